/* `delay DEVICE MILLISECONDS` returns each packet of a TUN device after that time. Not every kernel has netem. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

constexpr int QUEUE_LENGTH = 4096;
constexpr int MTU = 1500;
static struct packet { long due_ms; ssize_t size; char bytes[MTU]; } queue[QUEUE_LENGTH];

static long now_ms() {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int main(int count, char **arguments) {
  if (count != 3) return 2;
  struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI};
  strncpy(device.ifr_name, arguments[1], IFNAMSIZ - 1);
  int fd = open("/dev/net/tun", O_RDWR);
  if (fd < 0 || ioctl(fd, TUNSETIFF, &device) < 0) {
    perror("/dev/net/tun");
    return 1;
  }
  for (long first = 0, end = 0;;) {
    struct packet *oldest = &queue[first % QUEUE_LENGTH], *next = &queue[end % QUEUE_LENGTH];
    long wait_ms = oldest->due_ms - now_ms();
    if (first < end && wait_ms <= 0) {
      if (write(fd, oldest->bytes, oldest->size) < 0) perror("write");
      first++;
      continue;
    }
    struct pollfd input = {fd, end - first < QUEUE_LENGTH ? POLLIN : 0};
    if (poll(&input, 1, first < end ? wait_ms : -1) <= 0) continue;
    if ((next->size = read(fd, next->bytes, MTU)) < 0) return 1;
    next->due_ms = now_ms() + atol(arguments[2]);
    end++;
  }
}
