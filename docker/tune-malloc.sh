# shellcheck shell=sh
# tune_malloc CGROUP_FOLDER: adapts the allocators of glibc and V8 to a small container. The broker cannot do this itself,
# because they read these variables before it runs. A variable that the user has set stays as it is.
tune_malloc() {
  for limit_file in "$1/memory.max" "$1/memory/memory.limit_in_bytes"; do
    # The comparison fails for "max".
    { read -r limit_bytes <"$limit_file" && [ "$limit_bytes" -le $((512 << 20)) ]; } 2>/dev/null || continue
    # Up to 512 MiB, V8 chooses semi-spaces of 1 MiB, which cost a tenth more CPU time. The smallest containers need the
    # memory more. build/executable-main.ts recognizes this value.
    if [ "$limit_bytes" -ge $((384 << 20)) ]; then
      export NODE_OPTIONS="${NODE_OPTIONS---max-semi-space-size=4}"
    fi
    # Makes glibc share free memory between threads and return large buffers to the system. That saves a busy broker about
    # 15 MiB, but would slow the codec threads of a larger one by up to a quarter.
    if [ "$limit_bytes" -lt $((512 << 20)) ]; then
      export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX-1}"
      # Above the largest pooled read buffer.
      export MALLOC_MMAP_THRESHOLD_="${MALLOC_MMAP_THRESHOLD_-2200000}"
      # With a fixed threshold, glibc would otherwise return and request memory at every 128 KiB.
      export MALLOC_TRIM_THRESHOLD_="${MALLOC_TRIM_THRESHOLD_-16000000}"
    fi
  done
}
