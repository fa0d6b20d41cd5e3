"""The measurements. Those without a suffix are commands of deploy/lab/lab."""
