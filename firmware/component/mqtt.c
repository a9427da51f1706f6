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
/** The radio stays off this long between two settings, so that its late events cannot end the next join. */
#define RADIO_OFF_US 1000000u
/** No message of the system begins with this byte. See protocols/wifi-change.ts. */
#define FRAME_MARK 0xffu

static const tardi_mqtt_t* settings;
/** Other tasks read it. */
static volatile int status = TARDI_CONNECTING;
static bool has_stream;
/** When the board last began to join its network. */
static uint64_t opened_us;
static const tardi_settings_channel_t* channel;
/** The steps towards a link with other settings. */
static enum { OPEN, CLOSING, RADIO_OFF } step;
/** A guest has restarted, and its radio may still be on the network. */
static bool may_be_joined;

const char* component_link_problem(const tardi_port_t* port) {
  settings = port->mqtt;
  const tardi_stream_t* stream = settings ? settings->stream : 0;
  if (!stream || !stream->open || !stream->read || !stream->write || !stream->close)
    return "The port needs mqtt, with a stream.";
  const tardi_radio_t* radio = port->radio;
  if (radio && (!radio->join || !radio->status || !radio->leave || !radio->switch_off))
    return "The port's radio needs join, status, leave and switch_off.";
  channel = port->settings_channel;
  if (channel && (!radio || channel->mqtt != settings)) channel = 0;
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
  if (action == JOIN && may_be_joined && radio->status() != TARDI_NETWORK_DOWN) action = 0;
  may_be_joined = false;
  if (action == JOIN && radio->join() != 0) {
    mqttc_radio_failed();
    action = SWITCH_OFF;
  }
  if (action == LEAVE) radio->leave();
  if (action == SWITCH_OFF) radio->switch_off();
}

/** Takes the next step towards a link with other settings. */
static void reopen(void) {
  static uint64_t due_us;
  if (step == OPEN) {
    component_link_close();
    step = CLOSING;
  } else if (step == CLOSING && !has_stream) {
    component_port.radio->switch_off();
    due_us = port_now_us() + RADIO_OFF_US;
    step = RADIO_OFF;
  } else if (step == RADIO_OFF && port_now_us() >= due_us) {
    channel->change();
    component_link_open();
    step = OPEN;
  }
}

uint64_t component_poll_link(uint64_t (*poll_base)(void)) {
  if (channel && channel->need() == TARDI_LINK_REOPEN) reopen();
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
/** The client starts again too, because a panic may have left it halfway, and its clock begins at 0. */
void component_link_reset(void) {
  if (has_stream) hal_stream_close();
  step = OPEN;
  opened_us = 0;
  may_be_joined = true;
  component_link_problem(&component_port);
  if (status == TARDI_CONNECTING) return;
  status = TARDI_CONNECTING;
  if (settings->on_status) settings->on_status(status);
}
bool component_link_is_connecting(void) {
  return status != 0;
}
bool component_link_is_needed(void) {
  return channel && channel->need() != TARDI_LINK_FREE;
}

/* What the system needs */

/** `to` is what the client returned for the start of a packet: an address, or a negative status. */
static uint32_t commit(uint32_t to, const uint8_t* from, uint32_t length) {
  if ((int32_t)to < 0) return to;
  memcpy(mqttc_arena + to, from, length);
  mqttc_commit();
  return 0;
}
uint32_t hal_link_send(uint32_t from, uint32_t length) {
  return commit(mqttc_begin_message(length), system_arena + from, length);
}
uint32_t hal_topic_route(void) {
  return 2;
}
uint32_t hal_topic_send(uint32_t action, uint32_t from, uint32_t topic_length, uint32_t payload_length) {
  uint32_t to = mqttc_begin_topic(action, topic_length, payload_length);
  return commit(to, system_arena + from, topic_length + payload_length);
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
                    port_now_us() - opened_us < JOIN_US;
  /* The record waits in the outbox, and later shows the gateway why the board was offline. */
  if (next != recorded && !is_joining) {
    recorded = next;
    bool has_reason = next == TARDI_NETWORK_DOWN && component_port.radio_reason;
    if (code != 0) system_link_failed(code, has_reason ? component_port.radio_reason() : 0);
  }
  if (next == status) return;
  status = next;
  if (APP_USES_TOPICS) system_broker_state(code == 0);
  if (code != 0) system_link_down();
  else if (has_gateway()) system_link_up();
  int warning = code == 0 && component_port.radio_works ? component_port.radio_works() : 0;
  if (warning != 0) hal_mqtt_warning((uint32_t)-warning);
  if (settings->on_status) settings->on_status(status);
}

void hal_mqtt_warning(uint32_t code) {
  if (settings->on_warning) settings->on_warning(-(int)code);
  system_link_failed(code, 0);
}

/** Without a channel, the answer is the frame's header with the state 0. The sender repeats a lost frame. */
static void answer_frame(uint8_t* frame, uint32_t length) {
  const uint8_t* answer = frame;
  if (channel) answer = channel->receive(frame, &length);
  else {
    frame[1] = 0;
    length = TARDI_FRAME_HEADER_BYTES;
  }
  commit(mqttc_begin_message(length), answer, length);
}

void hal_mqtt_message(uint32_t from, uint32_t length) {
  if (length >= TARDI_FRAME_HEADER_BYTES && mqttc_arena[from] == FRAME_MARK) {
    answer_frame(mqttc_arena + from, length);
    return;
  }
  memcpy(system_arena + system_receive_buffer(), mqttc_arena + from, length);
  system_link_receive(length);
}

void hal_mqtt_topic(uint32_t from, uint32_t topic_length, uint32_t payload_length) {
  if (!APP_USES_TOPICS) return;
  memcpy(system_arena + system_receive_buffer(), mqttc_arena + from, topic_length + payload_length);
  system_broker_receive(topic_length, payload_length);
}
