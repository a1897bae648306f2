/* A preloaded library that delays the syncs of the metadata directory and its files. */
#define _GNU_SOURCE
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The size of the file $SYNC_DELAY_FILE is the delay in milliseconds, so it changes atomically. */
static void delay(int fd) {
  char link[32];
  char path[PATH_MAX] = "";
  struct stat setting;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/__cluster_metadata-0") &&
      stat(getenv("SYNC_DELAY_FILE"), &setting) == 0) {
    usleep(setting.st_size * 1000);
  }
}

int fsync(int fd) {
  delay(fd);
  return syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  delay(fd);
  return syscall(SYS_fdatasync, fd);
}
