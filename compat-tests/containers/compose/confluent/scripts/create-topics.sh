#!/bin/bash
# This is run with `docker exec`. Before the start it would wait forever.
until cub kafka-ready -b localhost:9092 1 5; do sleep 1; done
kafka-topics --bootstrap-server localhost:9092 --create --topic bills
