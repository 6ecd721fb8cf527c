# This file is not executable, so it is sourced.
sed -i "s/^num.partitions=.*/num.partitions=3/" "$KAFKA_CONF_FILE"
