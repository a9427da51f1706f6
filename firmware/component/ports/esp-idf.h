/** What the files of the port for ESP-IDF share. */
#pragma once
#include "sdkconfig.h"
#include "tardigrade.h"

void tardi_esp_add_drivers(tardi_port_t* port);

/** Reads the settings from NVS, starts to join the network, and sets the port's `mqtt`. */
int tardi_esp_add_wifi(tardi_port_t* port);
/** Returns 0 while the board has an address, and otherwise TARDI_NETWORK_DOWN or TARDI_NO_ADDRESS. */
int tardi_esp_network_status(void);
/** Returns a stream that trusts the PEM text `authority`, or if that is empty ESP-IDF's bundle. */
const tardi_stream_t* tardi_esp_stream(const char* authority);
