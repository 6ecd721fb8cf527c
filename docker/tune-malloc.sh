# shellcheck shell=sh
# tune_malloc CGROUP_FOLDER: in less than 512 MiB, makes glibc share free memory between threads and return large buffers
# to the system. That saves a busy broker about 15 MiB, but would slow the codec threads of a larger one by up to a quarter.
# The broker cannot do this itself, because glibc reads these variables before Node starts.
tune_malloc() {
  for limit_file in "$1/memory.max" "$1/memory/memory.limit_in_bytes"; do
    # The comparison fails for "max".
    { read -r limit_bytes <"$limit_file" && [ "$limit_bytes" -lt 536870912 ]; } 2>/dev/null || continue
    export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX-1}"
    # Above the largest pooled read buffer.
    export MALLOC_MMAP_THRESHOLD_="${MALLOC_MMAP_THRESHOLD_-2200000}"
    # With a fixed threshold, glibc would otherwise return and request memory at every 128 KiB.
    export MALLOC_TRIM_THRESHOLD_="${MALLOC_TRIM_THRESHOLD_-16000000}"
  done
}
