/*
 * Sits between a broker and its disk, loaded with LD_PRELOAD. Records the operations that a power cut would
 * undo, and makes operations fail on demand. `kill -9` keeps the page cache, so power-cut.ts undoes what was not
 * synced.
 *
 * SHIM_DIR       directory of the data; files elsewhere are ignored
 * SHIM_LOG       file for the notes: `struct note`, then its payload
 * SHIM_BACKUP    directory for links to replaced or removed files, on the same volume
 * SHIM_CONTROL   `struct control`, written by the test while the broker runs
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

enum { WRITE = 1, DIRECT = 2, SYNC = 3, CREATE = 4, REMOVE = 5, RENAME = 6, SYNC_DIRECTORY = 7 };

struct note {
  uint32_t type;
  uint32_t payload_size;
  uint64_t inode;
  int64_t position;
  int64_t size;
  /* WRITE: previous size of the file. SYNC, SYNC_DIRECTORY: number of the last covered note. Others: the backup. */
  int64_t value;
};

struct control {
  volatile int32_t failing_syncs;
  volatile int32_t is_full;
  /* One write in this many is cut short; 0: none. */
  volatile int32_t short_write_every;
  /* Every write and sync fails with EIO. */
  volatile int32_t is_failed;
  /* No write or sync returns. */
  volatile int32_t is_stalled;
  /* Added to every sync and direct write. */
  volatile int32_t sync_ms;
  /* statfs reports no free space. */
  volatile int32_t reports_full;
  volatile int32_t counted[7];
};

constexpr int DESCRIPTORS = 1 << 16;
static struct { uint64_t inode; bool is_tracked, is_direct, is_directory; } files[DESCRIPTORS];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct control nothing, *control = &nothing;
static const char *directory, *backup;
static int notes = -1;
static int64_t note_count, backup_count, write_count;

#define REAL(name) ((typeof(&name))real(#name))
static void *real(const char *name) {
  void *found = dlsym(RTLD_NEXT, name);
  if (found == nullptr) abort();
  return found;
}

[[gnu::constructor]] static void begin() {
  directory = getenv("SHIM_DIR");
  backup = getenv("SHIM_BACKUP");
  if (directory == nullptr) return;
  notes = REAL(open)(getenv("SHIM_LOG"), O_WRONLY | O_CREAT | O_APPEND, 0644);
  int fd = REAL(open)(getenv("SHIM_CONTROL"), O_RDWR);
  void *mapped = mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (notes < 0 || mapped == MAP_FAILED) abort();
  control = mapped;
}

/* Needs the lock. A single write, so that a kill cannot leave an incomplete note. */
static void note(struct note head, const struct iovec *payload, int count) {
  struct iovec parts[4] = {{&head, sizeof head}};
  head.payload_size = 0;
  for (int at = 0; at < count; at++) {
    parts[at + 1] = payload[at];
    head.payload_size += payload[at].iov_len;
  }
  if (REAL(writev)(notes, parts, count + 1) < 0) abort();
  note_count++;
}

static bool is_ours(const char *path) {
  return directory != nullptr && strncmp(path, directory, strlen(directory)) == 0;
}

static int opened(int fd, const char *path, int flags, bool is_new) {
  if (fd < 0 || fd >= DESCRIPTORS || !is_ours(path)) return fd;
  struct stat facts;
  fstat(fd, &facts);
  files[fd].inode = facts.st_ino;
  files[fd].is_directory = S_ISDIR(facts.st_mode);
  files[fd].is_direct = flags & O_DSYNC;
  files[fd].is_tracked = true;
  if (!is_new) return fd;
  pthread_mutex_lock(&lock);
  struct iovec name = {(void *)path, strlen(path)};
  note((struct note){CREATE, 0, facts.st_ino}, &name, 1);
  pthread_mutex_unlock(&lock);
  return fd;
}

int open(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = (flags & O_CREAT) ? va_arg(rest, int) : 0;
  va_end(rest);
  bool is_new = (flags & O_CREAT) && is_ours(path) && access(path, F_OK) != 0;
  return opened(REAL(open)(path, flags, mode), path, flags, is_new);
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = (flags & O_CREAT) ? va_arg(rest, int) : 0;
  va_end(rest);
  return open(path, flags | O_LARGEFILE, mode);
}

int close(int fd) {
  if (fd >= 0 && fd < DESCRIPTORS) files[fd].is_tracked = false;
  return REAL(close)(fd);
}

int statfs64(const char *path, struct statfs64 *space) {
  int result = REAL(statfs64)(path, space);
  if (result != 0 || !control->reports_full || !is_ours(path)) return result;
  control->counted[6]++;
  space->f_bavail = space->f_bfree = 0;
  return 0;
}

/* Waits for a stalled or slow disk. Returns -1 with errno if the disk has failed. */
static int reach_disk(bool is_sync) {
  if (control->is_stalled) control->counted[4]++;
  while (control->is_stalled) usleep(50000);
  if (is_sync && control->sync_ms > 0) {
    control->counted[5]++;
    usleep(1000 * control->sync_ms);
  }
  if (!control->is_failed) return 0;
  control->counted[3]++;
  errno = EIO;
  return -1;
}

/* Records the bytes that a write of `size` replaces. Returns how many bytes may be written, or -1 with errno. */
static int64_t before_write(int fd, int64_t position, int64_t size) {
  if (fd < 0 || fd >= DESCRIPTORS || !files[fd].is_tracked) return size;
  if (reach_disk(files[fd].is_direct) < 0) return -1;
  struct stat facts;
  fstat(fd, &facts);
  if (control->is_full && position + size > facts.st_size) {
    control->counted[1]++;
    errno = ENOSPC;
    return -1;
  }
  pthread_mutex_lock(&lock);
  int every = control->short_write_every;
  if (every > 0 && size > 1 && !files[fd].is_direct && ++write_count % every == 0) {
    control->counted[2]++;
    size /= 2;
  }
  if (!files[fd].is_direct) {
    int64_t there = facts.st_size - position;
    there = there < 0 ? 0 : there < size ? there : size;
    struct iovec before = {malloc(there + 1), there};
    char path[64];
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    int reader = REAL(open)(path, O_RDONLY);
    if (there > 0 && pread(reader, before.iov_base, there, position) != there) abort();
    REAL(close)(reader);
    note((struct note){WRITE, 0, files[fd].inode, position, size, facts.st_size}, &before, 1);
    free(before.iov_base);
  }
  pthread_mutex_unlock(&lock);
  return size;
}

/* A direct write is durable: earlier notes about the same place must not undo it. */
static ssize_t after_write(int fd, int64_t position, ssize_t size) {
  if (size <= 0 || fd >= DESCRIPTORS || !files[fd].is_tracked || !files[fd].is_direct) return size;
  pthread_mutex_lock(&lock);
  note((struct note){DIRECT, 0, files[fd].inode, position, size}, nullptr, 0);
  pthread_mutex_unlock(&lock);
  return size;
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t position) {
  int64_t taken = before_write(fd, position, size);
  return taken < 0 ? -1 : after_write(fd, position, REAL(pwrite64)(fd, bytes, taken, position));
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t position) {
  return pwrite64(fd, bytes, size, position);
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t position) {
  int64_t size = 0;
  for (int at = 0; at < count; at++) size += parts[at].iov_len;
  int64_t taken = before_write(fd, position, size);
  if (taken < 0) return -1;
  /* A short write: the first buffer or a part of it. */
  if (taken < size) {
    size_t first = parts[0].iov_len < (size_t)taken ? parts[0].iov_len : (size_t)taken;
    return REAL(pwrite64)(fd, parts[0].iov_base, first, position);
  }
  return after_write(fd, position, REAL(pwritev64)(fd, parts, count, position));
}

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t position) {
  return pwritev64(fd, parts, count, position);
}

static int synced(int fd, int (*sync)(int)) {
  if (fd < 0 || fd >= DESCRIPTORS || !files[fd].is_tracked) return sync(fd);
  if (reach_disk(true) < 0) return -1;
  if (control->failing_syncs > 0 && !files[fd].is_directory) {
    __atomic_sub_fetch(&control->failing_syncs, 1, __ATOMIC_SEQ_CST);
    control->counted[0]++;
    errno = EIO;
    return -1;
  }
  pthread_mutex_lock(&lock);
  int64_t covered = note_count;
  pthread_mutex_unlock(&lock);
  int result = sync(fd);
  pthread_mutex_lock(&lock);
  int type = files[fd].is_directory ? SYNC_DIRECTORY : SYNC;
  if (result == 0) note((struct note){type, 0, files[fd].inode, 0, 0, covered}, nullptr, 0);
  pthread_mutex_unlock(&lock);
  return result;
}

int fsync(int fd) { return synced(fd, REAL(fsync)); }
int fdatasync(int fd) { return synced(fd, REAL(fdatasync)); }

/* Links the file at `path` into the backup. Returns its number, or -1 without a file. Needs the lock. */
static int64_t keep(const char *path) {
  char kept[4096];
  snprintf(kept, sizeof kept, "%s/%lld", backup, (long long)backup_count);
  return link(path, kept) == 0 ? backup_count++ : -1;
}

int unlink(const char *path) {
  if (!is_ours(path)) return REAL(unlink)(path);
  pthread_mutex_lock(&lock);
  struct iovec name = {(void *)path, strlen(path)};
  int64_t kept = keep(path);
  if (kept >= 0) note((struct note){REMOVE, 0, 0, 0, 0, kept}, &name, 1);
  int result = REAL(unlink)(path);
  pthread_mutex_unlock(&lock);
  return result;
}

int rename(const char *from, const char *to) {
  if (!is_ours(from)) return REAL(rename)(from, to);
  pthread_mutex_lock(&lock);
  struct iovec names[3] = {{(void *)from, strlen(from)}, {"\n", 1}, {(void *)to, strlen(to)}};
  note((struct note){RENAME, 0, 0, 0, 0, keep(to)}, names, 3);
  int result = REAL(rename)(from, to);
  pthread_mutex_unlock(&lock);
  return result;
}
