/*
 * `volume FILE` mounts a modelled cloud volume over FILE, for a loop device. Its data is in memory.
 *
 * Requests pass one queue in their order. Each takes the time that the IOPS or the throughput allow, whichever is
 * longer, and completes one latency later. A line "IOPS BYTES_PER_SECOND LATENCY_SECONDS" on standard input sets these
 * limits, and is answered with the totals "READS READ_BYTES WRITES WRITTEN_BYTES QUEUED_WRITES". The program ends
 * with its input.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <math.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

constexpr uint64_t VOLUME_BYTES = 32ULL << 30;
/* An idle volume saves up this much of its allowance. */
constexpr double BURST_SECONDS = 0.1;
/* A larger request counts as several operations. */
constexpr int OPERATION_BYTES = 256 << 10;
constexpr int REQUEST_BYTES_MAX = 1 << 20;
constexpr int QUEUE_LENGTH = 1024;

static struct request { double due; uint64_t id, offset; uint32_t size; bool is_write; } queue[QUEUE_LENGTH];
static unsigned long queue_first, queue_end;
static struct { double operations, bytes, queued; } totals[2];
static double iops = INFINITY, bytes_per_second = INFINITY, latency, busy_until;
static char *data;
static int fuse;

static double now() {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static void respond(uint64_t id, int error, void *body, size_t size) {
  struct fuse_out_header header = {.len = sizeof header + size, .error = -error, .unique = id};
  struct iovec parts[] = {{&header, sizeof header}, {body, size}};
  /* ENOENT means that the request was interrupted. */
  if (writev(fuse, parts, 2) < 0 && errno != ENOENT) err(1, "response");
}

static void enqueue(uint64_t id, uint64_t offset, uint32_t size, bool is_write) {
  double time = now(), operations = ceil((double)size / OPERATION_BYTES);
  totals[is_write].operations += operations;
  totals[is_write].bytes += size;
  busy_until = fmax(busy_until, time - BURST_SECONDS) + fmax(operations / iops, size / bytes_per_second);
  if (busy_until - time > 2 * latency) totals[is_write].queued += operations;
  queue[queue_end++ % QUEUE_LENGTH] = (struct request){fmax(time, busy_until) + latency, id, offset, size, is_write};
}

/* Returns the seconds until it must be called again. */
static double complete_requests() {
  for (; queue_first < queue_end; queue_first++) {
    struct request *request = &queue[queue_first % QUEUE_LENGTH];
    struct fuse_write_out written = {.size = request->size};
    double wait = request->due - now();
    if (wait > 0) return wait;
    if (request->is_write) respond(request->id, 0, &written, sizeof written);
    else respond(request->id, 0, data + request->offset, request->size);
  }
  return 60;
}

static void handle_request() {
  static struct {
    struct fuse_in_header header;
    union { struct fuse_read_in read; struct fuse_write_in write; };
    char bytes[REQUEST_BYTES_MAX];
  } in;
  if (read(fuse, &in, sizeof in) < 0) {
    if (errno == EAGAIN || errno == ENOENT) return;
    exit(errno != ENODEV);
  }
  uint64_t id = in.header.unique;
  switch (in.header.opcode) {
  case FUSE_INIT: {
    struct fuse_init_out out = {
        .major = 7, .minor = 31, .flags = FUSE_ASYNC_READ | FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES,
        .max_background = 256, .congestion_threshold = 256,
        .max_write = REQUEST_BYTES_MAX, .max_pages = REQUEST_BYTES_MAX / getpagesize()};
    return respond(id, 0, &out, sizeof out);
  }
  case FUSE_GETATTR:
  case FUSE_SETATTR: {
    struct fuse_attr_out out = {
        .attr_valid = 86400, .attr = {.ino = 1, .size = VOLUME_BYTES, .mode = S_IFREG | 0600, .nlink = 1}};
    return respond(id, 0, &out, sizeof out);
  }
  case FUSE_OPEN:
    return respond(id, 0, &(struct fuse_open_out){}, sizeof(struct fuse_open_out));
  case FUSE_READ:
    return enqueue(id, in.read.offset, in.read.size, false);
  case FUSE_WRITE:
    memcpy(data + in.write.offset, in.bytes, in.write.size);
    return enqueue(id, in.write.offset, in.write.size, true);
  case FUSE_FORGET:
  case FUSE_BATCH_FORGET:
  case FUSE_INTERRUPT:
    return;
  default:
    return respond(id, ENOSYS, nullptr, 0);
  }
}

static void handle_command() {
  char line[128];
  if (fgets(line, sizeof line, stdin) == nullptr) exit(0);
  if (sscanf(line, "%lf %lf %lf", &iops, &bytes_per_second, &latency) != 3) errx(2, "invalid limits: %s", line);
  printf("%.0f %.0f %.0f %.0f %.0f\n", totals[0].operations, totals[0].bytes, totals[1].operations, totals[1].bytes,
         totals[1].queued);
  fflush(stdout);
}

int main(int count, char **arguments) {
  if (count != 2) errx(2, "usage: volume FILE");
  /* poll would not see a second line in the buffer. */
  setvbuf(stdin, nullptr, _IONBF, 0);
  data = mmap(nullptr, VOLUME_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (data == MAP_FAILED) err(1, "mmap");
  if ((fuse = open("/dev/fuse", O_RDWR | O_NONBLOCK)) < 0) err(1, "/dev/fuse");
  char options[128];
  snprintf(options, sizeof options, "fd=%d,rootmode=%o,user_id=0,group_id=0,allow_other", fuse, S_IFREG);
  if (mount("volume", arguments[1], "fuse", 0, options) < 0) err(1, "mount %s", arguments[1]);
  for (;;) {
    double wait = complete_requests();
    struct pollfd inputs[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                              {.fd = fuse, .events = queue_end - queue_first < QUEUE_LENGTH ? POLLIN : 0}};
    if (ppoll(inputs, 2, &(struct timespec){wait, fmod(wait, 1) * 1e9}, nullptr) <= 0) continue;
    if (inputs[0].revents) handle_command();
    if (inputs[1].revents) handle_request();
  }
}
