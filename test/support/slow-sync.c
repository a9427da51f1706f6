/* Loaded before a program (LD_PRELOAD): each sync takes SYNC_MS more, as on a worn SD card. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>

static int slowly(const char *name, int file) {
  int (*sync)(int) = (int (*)(int))dlsym(RTLD_NEXT, name);
  /* A stall of the process uses up only one of these short sleeps, so its timers still get their turns. */
  for (int left_ms = atoi(getenv("SYNC_MS")); left_ms > 0; left_ms -= 5) usleep(5000);
  return sync(file);
}
int fsync(int file) { return slowly("fsync", file); }
int fdatasync(int file) { return slowly("fdatasync", file); }
