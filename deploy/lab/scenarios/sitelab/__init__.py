"""Debian hosts as at a real site, and the incidents of an ordinary day there. The command is deploy/lab/everyday."""
