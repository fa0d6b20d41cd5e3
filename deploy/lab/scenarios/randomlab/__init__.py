"""Random, overlapping faults on Debian hosts, judged from outside. The command is deploy/lab/random-faults."""
