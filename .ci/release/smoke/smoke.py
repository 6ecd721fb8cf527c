"""Starts the broker of the installed wheel, and sends a record through it with the wheel's command."""

import subprocess
import sys
from pathlib import Path

import pyralog

command = str(Path(sys.executable).with_name("pyralog"))
with pyralog.Broker() as broker:
    topic = ["greetings", "--bootstrap-server", broker.bootstrap_servers]
    subprocess.run([command, "produce", *topic], input=b"hello\n", check=True, timeout=60)
    consumed = subprocess.check_output([command, "consume", *topic, "-e"], timeout=60)
if consumed != b"hello\n":
    sys.exit(f"Consumed {consumed!r} instead of hello")
print("ok a record passes through the wheel's broker")
