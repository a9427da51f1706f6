/** Faults by which a Wi-Fi board would stay offline, or leave something on. */
import type { Mutant } from "../table.ts";

const IMPROV = "test/boards/component/improv.test.ts";
const PORTS = "test/boards/component/wifi-ports.test.ts";
const RECOVERY = "test/boards/component/recovery.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "board recovery: pins stay driven after a reset of the processor",
    file: "firmware/component/outputs.c",
    find: "pins[WORDS] == checksum_of(pins)",
    replace: "false",
    test: RECOVERY,
  },
  {
    name: "board recovery: a stuck I2C bus is not cleared",
    file: "firmware/component/peripherals.c",
    find: " || port_pin_read(transfer.sda) == 0",
    replace: "",
    test: RECOVERY,
  },
  {
    name: "board recovery: an older port loses its I2C bus after it was cleared",
    file: "firmware/component/peripherals.c",
    find: "else cleared_lines = pins;",
    replace: "",
    test: RECOVERY,
  },
  {
    name: "board recovery: only the task enforces a time limit",
    file: "firmware/component/outputs.c",
    find: "left_us + LIMIT_MARGIN_US",
    replace: "0",
    test: PORTS,
  },
  {
    name: "board recovery: the driver's link is trusted",
    file: "firmware/mqtt/radio.ts",
    find: "now >= escalateAt",
    replace: "false",
    test: PORTS,
  },
  {
    name: "board recovery: the radio is never restarted",
    file: "firmware/mqtt/radio.ts",
    find: "isRejoin ? LEAVE : SWITCH_OFF",
    replace: "LEAVE",
    test: PORTS,
  },
  {
    name: "board recovery: a stalled radio outlasts the watchdog",
    file: "firmware/component/ports/pico-sdk-wifi.c",
    find: "is_radio_on ? cyw43_wifi_get_rssi(&cyw43_state, &dbm) == 0",
    replace: "is_radio_on ? sizeof dbm > 0",
    test: PORTS,
  },
  {
    name: "board recovery: an abandoned attempt holds up the next node",
    file: "firmware/component/ports/esp-idf-stream.c",
    find: "#define ATTEMPTS_MAX 2",
    replace: "#define ATTEMPTS_MAX 1",
    test: PORTS,
  },
  {
    name: "board recovery: a board without settings powers down",
    file: "firmware/component/ports/esp-idf-wifi.c",
    find: "needs_settings = true;",
    replace: "",
    test: PORTS,
  },
  {
    name: "board recovery: interrupts stop while flash is written",
    file: "firmware/component/ports/pico-sdk-interrupts.c",
    find: "restore_interrupts(0);",
    replace: "",
    test: "test/boards/component/pico-sdk.test.ts",
  },
  {
    name: "board recovery: Improv stores a network that does not work",
    file: "firmware/component/ports/improv.c",
    find: "has_joined && tardi_wifi",
    replace: "tardi_wifi",
    test: IMPROV,
  },
  {
    name: "board recovery: the console damages Improv's packets",
    file: "firmware/component/ports/esp-idf-console.c",
    find: "ESP_LINE_ENDINGS_LF",
    replace: "ESP_LINE_ENDINGS_CR",
    test: IMPROV,
  },
  {
    name: "board recovery: an ESP32 connects without memory for the connection",
    file: "firmware/component/ports/esp-idf-stream.c",
    find: "if (!connection) return TARDI_NO_ROOM;",
    replace: "",
    test: PORTS,
  },
  {
    name: "board recovery: an ESP32 overlooks a closed connection",
    file: "firmware/component/ports/esp-idf-stream.c",
    find: "count > 0 ? (int32_t)count : would_block",
    replace: "count >= 0 ? (int32_t)count : would_block",
    test: PORTS,
  },
  {
    name: "board recovery: an ESP32 repeats a write with another length",
    file: "firmware/component/ports/esp-idf-stream.c",
    find: "if (unfinished_bytes != 0) length = unfinished_bytes;",
    replace: "",
    test: PORTS,
  },
  {
    name: "board recovery: an ESP32 uses a timer that it did not get",
    file: "firmware/component/ports/esp-idf-limits.c",
    find: "!= ESP_OK) return;",
    replace: "!= ESP_OK) {}",
    test: PORTS,
  },
  {
    name: "board recovery: an ESP32 sleeps although nothing will wake it",
    file: "firmware/component/ports/esp-idf-power.c",
    find: "wakeup(us) != ESP_OK",
    replace: "wakeup(us) < 0",
    test: PORTS,
  },
  {
    name: "board recovery: the queue of edges overflows during a handshake",
    file: "firmware/component/peripherals.c",
    find: "HAS_EDGES ? EDGES_MAX : 1",
    replace: "HAS_EDGES ? EDGES_MAX / 2 : 1",
    test: PORTS,
  },
];
