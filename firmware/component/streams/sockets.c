/** TCP over POSIX sockets that never wait. */
#ifndef _POSIX_C_SOURCE
#define _POSIX_C_SOURCE 200809L
#endif
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tardigrade-streams.h"

/* Zephyr sends no SIGPIPE, and has no flag against it. */
#if defined(__ZEPHYR__) && !defined(MSG_NOSIGNAL)
#define MSG_NOSIGNAL 0
#endif

#if defined(__ZEPHYR__) && defined(CONFIG_NET_DHCPV4) && !defined(CONFIG_NET_SOCKETS_OFFLOAD) && \
    !defined(CONFIG_NET_OFFLOAD)
#include <zephyr/net/net_if.h>

/** Zephyr starts to connect even without an address, and that attempt ends only with the client's timeout. */
static int network_problem(void) {
  int problem = TARDI_NETWORK_DOWN;
  struct net_if* interface;
  for (int index = 1; (interface = net_if_get_by_index(index)) != NULL; index += 1) {
    if (!net_if_is_up(interface)) continue;
    problem = TARDI_NO_ADDRESS;
    if (net_if_ipv4_get_global_addr(interface, NET_ADDR_PREFERRED)) return 0;
#ifdef CONFIG_NET_IPV6
    if (net_if_ipv6_get_global_addr(NET_ADDR_PREFERRED, &interface)) return 0;
#endif
  }
  return problem;
}
#else
static int network_problem(void) {
  return 0;
}
#endif

static int descriptor = -1;
static bool is_connected;
/** The host's addresses, and the first of them that has not been tried. */
static struct addrinfo *addresses, *untried;

static void close_socket(void) {
  if (descriptor >= 0) close(descriptor);
  descriptor = -1;
  is_connected = false;
}

/** Starts to connect to the next address. `error` is why the previous one failed. */
static int connect_next(int error) {
  while (untried) {
    const struct addrinfo* address = untried;
    untried = address->ai_next;
    close_socket();
    descriptor = socket(address->ai_family, SOCK_STREAM, IPPROTO_TCP);
    if (descriptor >= 0 && fcntl(descriptor, F_SETFL, O_NONBLOCK) == 0) {
      int on = 1;
      setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
      if (connect(descriptor, address->ai_addr, address->ai_addrlen) == 0 || errno == EINPROGRESS) return 0;
    }
    error = errno;
  }
  return error == ENETDOWN || error == ENETUNREACH ? TARDI_NETWORK_DOWN : TARDI_UNREACHABLE;
}

static int stream_open(const char* host, uint16_t port, bool is_tls) {
  if (is_tls) return TARDI_TLS_FAILED;
  int problem = network_problem();
  if (problem != 0) return problem;
  char service[6];
  snprintf(service, sizeof service, "%u", (unsigned)port);
  const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
  if (getaddrinfo(host, service, &hints, &untried) != 0) return TARDI_HOST_UNKNOWN;
  addresses = untried;
  return connect_next(0);
}

/** Returns 1 once the socket is connected, 0 while it is connecting, or a cause. */
static int progress(void) {
  if (is_connected) return 1;
  struct pollfd watched = {.fd = descriptor, .events = POLLOUT};
  if (poll(&watched, 1, 0) <= 0) return 0;
  int error = 0;
  socklen_t size = sizeof error;
  if (getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  is_connected = error == 0;
  return is_connected ? 1 : connect_next(error);
}

static int32_t result_of(ssize_t count) {
  if (count >= 0) return (int32_t)count;
  if (errno == EAGAIN || errno == EINTR) return 0;
  return errno == ETIMEDOUT ? TARDI_SILENT : TARDI_CLOSED;
}

static int32_t stream_read(uint8_t* bytes, uint32_t capacity) {
  int state = progress();
  if (state != 1) return state;
  ssize_t count = recv(descriptor, bytes, capacity, 0);
  return count == 0 ? TARDI_CLOSED : result_of(count);
}

static int32_t stream_write(const uint8_t* bytes, uint32_t length) {
  int state = progress();
  return state != 1 ? state : result_of(send(descriptor, bytes, length, MSG_NOSIGNAL));
}

static void stream_close(void) {
  close_socket();
  if (addresses) freeaddrinfo(addresses);
  addresses = untried = 0;
}

const tardi_stream_t tardi_socket_stream = {stream_open, stream_read, stream_write, stream_close, false};
