/**
 * The USB controller as a device (RP2040 datasheet 4.1). Its 4 KB of RAM, as this port uses them:
 *
 *   0x000 setup packet   0x008 endpoint controls   0x080 buffer controls   0x100 control packet
 *   0x180 data in        0x1c0 data out            0x200 notices           0x240 ring towards the host
 */
#pragma once
#include "registers.h"

/** Twice the endpoint's number, and one more for OUT: the order of the controls and of BUFF_STATUS. */
enum { CONTROL_IN, CONTROL_OUT, DATA_IN, DATA_OUT, NOTICE_IN, PIPES };
#define PACKET_BYTES 64u

#define USB_RAM 0x50100000u
#define PACKET_AT(pipe) (0x100u + PACKET_BYTES * (pipe))
/** Both directions of endpoint 0 have CONTROL_IN's. */
#define PACKET(pipe) ((volatile uint8_t*)(USB_RAM + PACKET_AT(pipe)))
#define ENDPOINT_CONTROL(pipe) REGISTER(USB_RAM + 4 * (pipe))
#define ENDPOINT_ENABLE (1u << 31)
#define ENDPOINT_INTERRUPTS (1u << 29)
#define ENDPOINT_TYPE(type) ((uint32_t)(type) << 26)
#define BUFFER_CONTROL(pipe) REGISTER(USB_RAM + 0x80 + 4 * (pipe))
#define BUFFER_FULL (1u << 15)
#define BUFFER_DATA1 (1u << 13)
#define BUFFER_STALL (1u << 11)
#define BUFFER_AVAILABLE (1u << 10)
#define BUFFER_LENGTH 0x3ffu

#define USB_ADDRESS 0x50110000u
#define USB_MAIN_CTRL 0x50110040u
#define USB_SOF_RD 0x50110048u
#define USB_SIE_CTRL 0x5011004cu
#define SIE_EP0_INTERRUPTS (1u << 29)
#define SIE_PULL_UP (1u << 16)
#define USB_SIE_STATUS 0x50110050u
#define SIE_BUS_RESET (1u << 19)
#define SIE_SETUP (1u << 17)
#define SIE_SUSPENDED (1u << 4)
#define USB_BUFF_STATUS 0x50110058u
#define USB_STALL_ARM 0x50110068u
#define USB_MUXING 0x50110074u
#define MUXING_PHY_SOFTCON 9u
#define USB_PWR 0x50110078u
#define PWR_VBUS_FORCED 0xcu
#define USB_INTE 0x50110090u
#define USB_INTS 0x50110098u
#define INT_BUFFER (1u << 4)
#define INT_BUS_RESET (1u << 12)
#define INT_SUSPEND (1u << 14)
#define INT_SETUP (1u << 16)
#define INT_FRAME (1u << 17)
