/**
 * The link over the MQTT client (firmware/mqtt) and the port's stream. It takes the place of link.c in a
 * component that is built with --mqtt.
 */
#include <string.h>

#include "client-hal.h"
#include "client.h"
#include "component.h"
#include "hal.h"
#include "port.h"
#include "system.h"

/** How often a stream is polled if it does not wake the task, or has not taken all bytes. */
#define STREAM_POLL_US 20000u
/** A board needs some time to join its network. Only after this is the lack of one an error. */
#define JOIN_US 30000000u

static const tardi_mqtt_t* settings;
/** Other tasks read it. */
static volatile int status = TARDI_CONNECTING;
static bool has_stream;
/** When the board last woke up and began to join its network. */
static uint64_t opened_us;

const char* component_link_problem(const tardi_port_t* port) {
  settings = port->mqtt;
  const tardi_stream_t* stream = settings ? settings->stream : 0;
  if (!stream || !stream->open || !stream->read || !stream->write || !stream->close)
    return "The port needs mqtt, with a stream.";
  const tardi_radio_t* radio = port->radio;
  if (radio && (!radio->join || !radio->status || !radio->leave || !radio->switch_off))
    return "The port's radio needs join, status, leave and switch_off.";
  mqttc_instantiate();
  mqttc_start();
  if (mqttc_connect(settings->keep_alive_s, settings->will) == 0) return 0;
  return "The MQTT settings are invalid. Check the brokers' URLs, the site and the device id.";
}

int tardi_mqtt_status(void) {
  return status;
}

static uint64_t earlier(uint64_t one_us, uint64_t other_us) {
  return one_us < other_us ? one_us : other_us;
}

static void supervise(const tardi_radio_t* radio) {
  /* These are the actions of firmware/mqtt/radio.ts. */
  enum { JOIN = 1, LEAVE, SWITCH_OFF };
  uint32_t action = mqttc_supervise((uint32_t)radio->status());
  if (action == JOIN && radio->join() != 0) {
    mqttc_radio_failed();
    action = SWITCH_OFF;
  }
  if (action == LEAVE) radio->leave();
  if (action == SWITCH_OFF) radio->switch_off();
}

uint64_t component_poll_link(uint64_t (*poll_base)(void)) {
  if (component_port.radio) supervise(component_port.radio);
  uint64_t deadline_us = mqttc_poll();
  bool was_writing = mqttc_is_writing() != 0;
  deadline_us = earlier(deadline_us, poll_base());
  bool needs_polls = was_writing || mqttc_is_writing() != 0 || (has_stream && !settings->stream->wakes);
  return needs_polls ? earlier(deadline_us, port_now_us() + STREAM_POLL_US) : deadline_us;
}

void component_link_close(void) {
  mqttc_disconnect();
  status = TARDI_CONNECTING;
  if (APP_USES_TOPICS) system_broker_state(0);
  system_link_down();
  if (settings->on_status) settings->on_status(status);
}
bool component_link_is_closed(void) {
  return !has_stream;
}
void component_link_open(void) {
  opened_us = port_now_us();
  mqttc_connect(settings->keep_alive_s, settings->will);
}
bool component_link_is_connecting(void) {
  return status != 0;
}

/* What the system needs */

/** `to` is what the client returned for the start of a packet: an address, or a negative status. */
static uint32_t commit(uint32_t to, uint32_t from, uint32_t length) {
  if ((int32_t)to < 0) return to;
  memcpy(mqttc_arena + to, system_arena + from, length);
  mqttc_commit();
  return 0;
}
uint32_t hal_link_send(uint32_t from, uint32_t length) {
  return commit(mqttc_begin_message(length), from, length);
}
uint32_t hal_topic_route(void) {
  return 2;
}
uint32_t hal_topic_send(uint32_t action, uint32_t from, uint32_t topic_length, uint32_t payload_length) {
  return commit(mqttc_begin_topic(action, topic_length, payload_length), from, topic_length + payload_length);
}

/* What the client needs */

static bool has_gateway(void) {
  return settings->site && settings->site[0] != 0;
}

uint32_t hal_mqtt_setting(uint32_t which, uint32_t to, uint32_t capacity) {
  const char* const texts[] = {settings->brokers, settings->site, settings->device, settings->username,
                               settings->password, settings->will_topic};
  if (!texts[which] || texts[which][0] == 0) return (uint32_t)-1;
  uint32_t length = (uint32_t)strlen(texts[which]);
  if (length <= capacity) memcpy(mqttc_arena + to, texts[which], length);
  return length;
}

uint32_t hal_stream_open(uint32_t host, uint32_t port, uint32_t is_tls) {
  has_stream = true;
  return (uint32_t)settings->stream->open((const char*)mqttc_arena + host, (uint16_t)port, is_tls != 0);
}
uint32_t hal_stream_read(uint32_t to, uint32_t capacity) {
  return (uint32_t)settings->stream->read(mqttc_arena + to, capacity);
}
uint32_t hal_stream_write(uint32_t from, uint32_t length) {
  return (uint32_t)settings->stream->write(mqttc_arena + from, length);
}
void hal_stream_close(void) {
  has_stream = false;
  settings->stream->close();
}

void hal_mqtt_status(uint32_t code) {
  static int recorded;
  int next = -(int)code;
  bool is_joining = (next == TARDI_NETWORK_DOWN || next == TARDI_NO_ADDRESS) &&
                    port_now_us() - (TARDI_USES_POWER ? opened_us : 0) < JOIN_US;
  /* The record waits in the outbox, and later shows the gateway why the board was offline. */
  if (next != recorded && !is_joining) {
    recorded = next;
    if (code != 0) system_link_failed(code);
  }
  if (next == status) return;
  status = next;
  if (APP_USES_TOPICS) system_broker_state(code == 0);
  if (code != 0) system_link_down();
  else if (has_gateway()) system_link_up();
  if (settings->on_status) settings->on_status(status);
}

void hal_mqtt_warning(uint32_t code) {
  if (settings->on_warning) settings->on_warning(-(int)code);
  system_link_failed(code);
}

void hal_mqtt_message(uint32_t from, uint32_t length) {
  memcpy(system_arena + system_receive_buffer(), mqttc_arena + from, length);
  system_link_receive(length);
}

void hal_mqtt_topic(uint32_t from, uint32_t topic_length, uint32_t payload_length) {
  if (!APP_USES_TOPICS) return;
  memcpy(system_arena + system_receive_buffer(), mqttc_arena + from, topic_length + payload_length);
  system_broker_receive(topic_length, payload_length);
}
