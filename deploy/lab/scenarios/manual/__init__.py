"""The parts of deploy/lab/manual."""
