"""The parts of deploy/lab/benchmarks."""
