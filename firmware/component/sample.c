/**
 * A program that runs the component on Linux or macOS. Copy it as a start for your own port.
 *
 *   cc -Iinclude sample/main.c src/tardi-*.c -lm -o run-sample && ./run-sample
 *
 * It prints how to connect a gateway. Its flash is the file sample-flash.bin, so it keeps its settings.
 */
#define _DEFAULT_SOURCE
#define _DARWIN_C_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "tardigrade.h"

#define SECTOR_BYTES 4096
#define FLASH_BYTES (4 * SECTOR_BYTES)

tardi_memory_t tardi_memory;

/* The product */

#if TARDI_HAS_APP
#include "host-functions.h"
static void add_product(void) {}
static void run_product(void) {}
#else
static void print_target(double celsius) {
  printf("The target is %g degrees.\n", celsius);
}
static int defrost(const double* values, double* result) {
  printf("Defrosting for %g minutes.\n", values[0]);
  *result = values[0];
  return 0;
}

static const tardi_metric_t temperature = {"temperature", "Cel"};
static const tardi_state_t target = {
    .name = "target", .unit = "Cel", .initial = 4, .min = -30, .max = 15, .on_change = print_target};
static const tardi_command_t defrosting = {"defrost", defrost, {{"minutes", 1, 60, 20}}};

static void add_product(void) {
  tardi_add_metric(&temperature);
  tardi_add_setting(&target);
  tardi_add_command(&defrosting);
}
static void run_product(void) {
  static uint64_t due_us;
  static double celsius = 20;
  if (tardi_now_us() < due_us) return;
  due_us = tardi_now_us() + 1000000;
  celsius += (tardi_get(TARDI_FROM_TASK, &target) - celsius) / 20;
  tardi_record(TARDI_FROM_TASK, &temperature, celsius);
}
#endif

/* The port */

static int flash_file;
static int connection = -1;

static uint64_t now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000000u + (uint64_t)now.tv_nsec / 1000u;
}
static uint32_t random_bits(void) {
  return (uint32_t)random();
}
/** With one thread and no interrupts, there is nothing to lock out. */
static uint32_t lock(tardi_context_t from) {
  return from;
}
static void unlock(tardi_context_t from, uint32_t key) {
  (void)from, (void)key;
}

static int flash_read(uint32_t offset, uint8_t bytes[16]) {
  return pread(flash_file, bytes, 16, offset) == 16 ? 0 : TARDI_FLASH_FAILED;
}
static int flash_program(uint32_t offset, const uint8_t bytes[16]) {
  return pwrite(flash_file, bytes, 16, offset) == 16 ? 0 : TARDI_FLASH_FAILED;
}
static int flash_erase(uint32_t offset) {
  uint8_t ones[SECTOR_BYTES];
  memset(ones, 0xff, sizeof ones);
  return pwrite(flash_file, ones, sizeof ones, offset) == sizeof ones ? 0 : TARDI_FLASH_FAILED;
}
static void open_flash(void) {
  flash_file = open("sample-flash.bin", O_RDWR | O_CREAT, 0644);
  if (lseek(flash_file, 0, SEEK_END) == FLASH_BYTES) return;
  for (uint32_t offset = 0; offset < FLASH_BYTES; offset += SECTOR_BYTES) flash_erase(offset);
}

#if TARDI_USES_MQTT
#include "../streams/tardi-sockets.c"

static void print_status(int status) {
  printf(status == 0 ? "Connected.\n" : "Not connected: status %d of tardigrade.h.\n", status);
}
/** The arguments are the broker's URL, the site, and the password from `tardi device add sample`. */
static void open_link(tardi_port_t* port, int count, char** arguments) {
  static tardi_mqtt_t mqtt = {.device = "sample", .stream = &tardi_socket_stream, .on_status = print_status};
  if (count < 3) exit(printf("Usage: %s mqtt://127.0.0.1:1883 SITE [PASSWORD]\n", arguments[0]) > 0);
  mqtt.brokers = arguments[1];
  mqtt.site = arguments[2];
  mqtt.password = arguments[3];
  port->mqtt = &mqtt;
}
#else
/* A TCP connection stands in for the serial line. */
static int listener;

static uint32_t link_read(uint8_t* bytes, uint32_t capacity) {
  if (connection < 0 && (connection = accept(listener, NULL, NULL)) >= 0) fcntl(connection, F_SETFL, O_NONBLOCK);
  struct pollfd input = {.fd = connection, .events = POLLIN};
  if (capacity == 0 || poll(&input, 1, 0) <= 0) return 0;
  ssize_t count = read(connection, bytes, capacity);
  if (count > 0) return (uint32_t)count;
  close(connection);
  connection = -1;
  return 0;
}
/** A line without a gateway loses what is sent, as a UART does. */
static uint32_t link_write(const uint8_t* bytes, uint32_t length) {
  ssize_t count = connection < 0 ? (ssize_t)length : write(connection, bytes, length);
  return count < 0 ? 0 : (uint32_t)count;
}
/** The argument is the TCP port. */
static void open_link(tardi_port_t* port, int count, char** arguments) {
  uint16_t number = count > 1 ? (uint16_t)atoi(arguments[1]) : 5330;
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(number), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  listener = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  fcntl(listener, F_SETFL, O_NONBLOCK);
  if (bind(listener, (struct sockaddr*)&address, sizeof address) != 0 || listen(listener, 1) != 0)
    exit(printf("The port %d is in use. Name another, as in: %s 5331\n", number, arguments[0]) > 0);
  printf("Add this to tardigrade.yaml, and start `tardi gateway run`:\n");
  printf("  serial: [{ port: \"tcp://127.0.0.1:%d\", device: sample }]\n", number);
  port->link_read = link_read;
  port->link_write = link_write;
}
#endif

int main(int count, char** arguments) {
  setvbuf(stdout, NULL, _IOLBF, 0);
  signal(SIGPIPE, SIG_IGN);
  srandom((unsigned)now_us());
  tardi_port_t port = {
      .name = "sample", .stack_bytes = 1 << 20, .now_us = now_us, .random_bits = random_bits, .restart = abort,
      .lock = lock, .unlock = unlock, .flash_bytes = FLASH_BYTES, .flash_sector_bytes = SECTOR_BYTES,
      .flash_read = flash_read, .flash_program = flash_program, .flash_erase = flash_erase,
  };
  open_link(&port, count, arguments);
  open_flash();
  add_product();
  if (tardi_init(&port) != 0) return puts(tardi_problem()), 1;
  for (;;) {
    run_product();
    int idle_ms = (int)(tardi_poll() / 1000);
    poll(&(struct pollfd){.fd = connection, .events = POLLIN}, 1, idle_ms < 50 ? idle_ms : 50);
  }
}
