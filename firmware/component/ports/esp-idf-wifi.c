/** Joins the Wi-Fi network whose settings are in NVS, and lets `tardi wifi` change them over the console. */
#include "esp-idf.h"

#if TARDI_USES_MQTT
#include <stdio.h>
#include <string.h>

#include "esp_event.h"
#include "esp_netif.h"
#include "esp_system.h"
#include "esp_timer.h"
#include "esp_wifi.h"
#include "freertos/FreeRTOS.h"
#include "freertos/task.h"
#include "nvs_flash.h"
#include "wifi-console.h"

#define NAMESPACE "tardigrade"
#define KEY "wifi"
#define REJOIN_US 5000000u
/** `tardi wifi` sends slowly enough for the UART's FIFO to last this long. */
#define CONSOLE_POLL_MS 20
#define CONSOLE_STACK_BYTES 4096
#define RESTART_DELAY_MS 200

static uint8_t stored[TARDI_WIFI_SETTINGS_BYTES_MAX];
static tardi_wifi_settings_t settings;
static esp_timer_handle_t rejoin_timer;
static volatile int network_status = TARDI_NETWORK_DOWN;
/** Why the board is not on the network, in the words of `tardi wifi status`. */
static const char* volatile join_status = "off";

int tardi_esp_network_status(void) {
  return network_status;
}

static int signal_dbm(void) {
  wifi_ap_record_t access_point;
  return esp_wifi_sta_get_ap_info(&access_point) == ESP_OK ? access_point.rssi : 0;
}

static const char* words_for(uint8_t reason) {
  switch (reason) {
    case WIFI_REASON_NO_AP_FOUND:
      return "network not found";
    case WIFI_REASON_AUTH_FAIL:
    case WIFI_REASON_HANDSHAKE_TIMEOUT:
    case WIFI_REASON_4WAY_HANDSHAKE_TIMEOUT:
    case WIFI_REASON_NO_AP_FOUND_W_COMPATIBLE_SECURITY:
    case WIFI_REASON_NO_AP_FOUND_IN_AUTHMODE_THRESHOLD:
      return "wrong password";
    default:
      return "cannot join";
  }
}

static void join(void* unused) {
  if (esp_wifi_connect() != ESP_OK) esp_timer_start_once(rejoin_timer, REJOIN_US);
}

static void on_event(void* unused, esp_event_base_t base, int32_t event, void* data) {
  if (base == IP_EVENT) {
    if (event == IP_EVENT_STA_GOT_IP) network_status = 0;
    if (event == IP_EVENT_STA_LOST_IP && network_status == 0) network_status = TARDI_NO_ADDRESS;
  } else if (event == WIFI_EVENT_STA_START) {
    join(NULL);
  } else if (event == WIFI_EVENT_STA_CONNECTED) {
    if (network_status != 0) network_status = TARDI_NO_ADDRESS;
  } else if (event == WIFI_EVENT_STA_DISCONNECTED) {
    join_status = words_for(((wifi_event_sta_disconnected_t*)data)->reason);
    network_status = TARDI_NETWORK_DOWN;
    esp_timer_start_once(rejoin_timer, REJOIN_US);
  }
}

static bool start_wifi(void) {
  wifi_init_config_t driver = WIFI_INIT_CONFIG_DEFAULT();
  wifi_config_t config = {0};
  /* These fields need no final zero when they are full. */
  memcpy(config.sta.ssid, settings.network, strnlen(settings.network, sizeof config.sta.ssid));
  memcpy(config.sta.password, settings.password, strnlen(settings.password, sizeof config.sta.password));
  /* A board that has a password must not join an open network of the same name. */
  config.sta.threshold.authmode = settings.password[0] == 0 ? WIFI_AUTH_OPEN : WIFI_AUTH_WPA2_PSK;
  esp_timer_create_args_t timer = {.callback = join, .name = "tardi-rejoin"};
  join_status = "joining";
  /* The program may have created the default event loop already. */
  esp_err_t loop = esp_event_loop_create_default();
  return (loop == ESP_OK || loop == ESP_ERR_INVALID_STATE) && esp_netif_init() == ESP_OK &&
         esp_netif_create_default_wifi_sta() != NULL && esp_timer_create(&timer, &rejoin_timer) == ESP_OK &&
         esp_wifi_init(&driver) == ESP_OK && esp_wifi_set_storage(WIFI_STORAGE_RAM) == ESP_OK &&
         esp_event_handler_register(WIFI_EVENT, ESP_EVENT_ANY_ID, on_event, NULL) == ESP_OK &&
         esp_event_handler_register(IP_EVENT, ESP_EVENT_ANY_ID, on_event, NULL) == ESP_OK &&
         esp_wifi_set_mode(WIFI_MODE_STA) == ESP_OK && esp_wifi_set_config(WIFI_IF_STA, &config) == ESP_OK &&
         esp_wifi_start() == ESP_OK;
}

static bool load_settings(void) {
  nvs_handle_t nvs;
  size_t length = sizeof stored;
  if (nvs_open(NAMESPACE, NVS_READONLY, &nvs) != ESP_OK) return false;
  esp_err_t result = nvs_get_blob(nvs, KEY, stored, &length);
  nvs_close(nvs);
  return result == ESP_OK && tardi_wifi_settings_parse(stored, length, &settings);
}

#if CONFIG_TARDIGRADE_WIFI_CONSOLE
static bool save(const uint8_t* bytes, uint32_t length) {
  nvs_handle_t nvs;
  if (nvs_open(NAMESPACE, NVS_READWRITE, &nvs) != ESP_OK) return false;
  esp_err_t result = length > 0 ? nvs_set_blob(nvs, KEY, bytes, length) : nvs_erase_all(nvs);
  if (result == ESP_OK) result = nvs_commit(nvs);
  nvs_close(nvs);
  return result == ESP_OK;
}

/** Once the board is on the network, the status is the MQTT client's: "online", or "error" and its code. */
static const char* status(void) {
  static char text[20];
  if (network_status == TARDI_NETWORK_DOWN) return join_status;
  if (network_status == TARDI_NO_ADDRESS) return "waiting for an address";
  int mqtt = tardi_mqtt_status();
  if (mqtt == 0) return "online";
  /* The client still remembers an attempt from before the board had joined. */
  if (mqtt == TARDI_CONNECTING || mqtt == TARDI_NETWORK_DOWN || mqtt == TARDI_NO_ADDRESS) return "connecting";
  snprintf(text, sizeof text, "error %d", -mqtt);
  return text;
}
static void print_line(const char* prefix, const char* words) {
  printf("\n%s%s\n", prefix, words);
  fflush(stdout);
}
static void restart(void) {
  vTaskDelay(pdMS_TO_TICKS(RESTART_DELAY_MS));
  esp_restart();
}

static void serve_console(void* unused) {
  static const tardi_wifi_console_t console = {status, save, print_line, restart};
  for (;;) {
    int byte = fgetc(stdin);
    if (byte != EOF) tardi_wifi_console_take(&console, (uint8_t)byte);
    else {
      clearerr(stdin);
      vTaskDelay(pdMS_TO_TICKS(CONSOLE_POLL_MS));
    }
  }
}
#endif

int tardi_esp_add_wifi(tardi_port_t* port) {
  /* Erasing NVS would be the usual remedy, but the program may keep data of its own there. */
  if (nvs_flash_init() != ESP_OK)
    return tardi_refuse(TARDI_FLASH_FAILED,
                        "NVS cannot be opened. Run `idf.py erase-flash`, and flash again.");
#if CONFIG_TARDIGRADE_WIFI_CONSOLE
  if (xTaskCreate(serve_console, "tardi-wifi", CONSOLE_STACK_BYTES, NULL, tskIDLE_PRIORITY + 1, NULL) !=
      pdPASS)
    return tardi_refuse(TARDI_NO_ROOM, "There is no memory for the task that serves `tardi wifi`.");
#endif
  if (!load_settings())
    return tardi_refuse(TARDI_NETWORK_DOWN,
                        "The board has no Wi-Fi settings. Run `tardi wifi set --board esp32`.");
  if (!start_wifi()) return tardi_refuse(TARDI_NETWORK_DOWN, "Wi-Fi does not start. The log above says why.");
  static tardi_mqtt_t mqtt;
  mqtt = (tardi_mqtt_t){
      .brokers = settings.brokers,
      .site = settings.site,
      .device = settings.device,
      .password = settings.secret,
      .stream = tardi_esp_stream(settings.authority),
  };
  port->mqtt = &mqtt;
  port->signal_dbm = signal_dbm;
  return 0;
}
#endif
