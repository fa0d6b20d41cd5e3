"""The faults and procedures that are judged. Those without a suffix are commands of deploy/lab/lab."""
