"""What operates the software on the hosts: cluster managers, databases and their clients."""
