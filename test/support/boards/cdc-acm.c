/**
 * Makes one pseudo-terminal answer as Linux's driver cdc-acm does for a device that cannot send a break. Preload it.
 *   ACM_PORT     the terminal
 *   ACM_LINES    a file, to which each change of the lines adds one digit: 1 for DTR, plus 2 for RTS
 *   ACM_CHANGES  the device stalls after so many changes, if this is set
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

static int lines = TIOCM_DTR | TIOCM_RTS, changes;

static int is_port(int fd) {
  struct stat port, file;
  return stat(getenv("ACM_PORT"), &port) == 0 && fstat(fd, &file) == 0 && S_ISCHR(file.st_mode) &&
         port.st_rdev == file.st_rdev;
}
static int refuse(int code) {
  errno = code;
  return -1;
}
static int set_lines(int bits) {
  const char* limit = getenv("ACM_CHANGES");
  if (limit != NULL && changes++ >= atoi(limit)) return refuse(EPIPE);
  lines = bits;
  FILE* file = fopen(getenv("ACM_LINES"), "a");
  fputc('0' + (bits & TIOCM_DTR ? 1 : 0) + (bits & TIOCM_RTS ? 2 : 0), file);
  return fclose(file);
}

int ioctl(int fd, unsigned long request, ...) {
  va_list more;
  va_start(more, request);
  int* bits = va_arg(more, int*);
  va_end(more);
  if (is_port(fd)) {
    if (request == TIOCSBRK || request == TIOCCBRK) return refuse(EOPNOTSUPP);
    if (request == TIOCMGET) return *bits = lines, 0;
    if (request == TIOCMSET) return set_lines(*bits);
    if (request == TIOCMBIS) return set_lines(lines | *bits);
    if (request == TIOCMBIC) return set_lines(lines & ~*bits);
  }
  return ((int (*)(int, unsigned long, void*))dlsym(RTLD_NEXT, "ioctl"))(fd, request, bits);
}
