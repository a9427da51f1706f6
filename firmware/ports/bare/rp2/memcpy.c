/** The C library's memmove contains the same fast loop as its memcpy, so an image needs only one of them. */
#include <string.h>

void* memcpy(void* to, const void* from, size_t bytes) {
  return memmove(to, from, bytes);
}
