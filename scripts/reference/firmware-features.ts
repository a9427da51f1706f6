/** The rows of docs/status.md about firmware and boards. */
import type { Feature } from "./feature.ts";

export const FIRMWARE_FEATURES: readonly Feature[] = [
  {
    name: "One app runs on a virtual board and, compiled to machine code, on a Pico",
    limits: "Apps get [up to](guides/pico.md#layouts) 192 KB of memory, 256 KB of flash, 8 KB of stack.",
    tests: ["boards/back-end/thumb.test.ts", "firmware/native/oracle.test.ts", "conform/board-suite.ts"],
  },
  {
    name: "The Pico 2 runs the same apps, and both Picos boot through their real ROMs",
    limits:
      "Apps use neither the FPU nor the RISC-V cores. [Early chips have weak pull-downs](guides/pico.md#the-pico-2).",
    tests: [
      "conform/real-rom.test.ts",
      "firmware/native/pico2.test.ts",
      "firmware/ports/rp2-registers.test.ts",
    ],
  },
  {
    name: "Apps in TypeScript compute what Node.js computes",
    limits:
      "[Some parts of JavaScript](guides/firmware-language.md) are not supported. A debugger shows values only through [`variables(locals)`](guides/firmware-tests.md#use-a-debugger).",
    tests: [
      "boards/front-end/language.test.ts",
      "boards/front-end/random.test.ts",
      "boards/front-end/runtime.test.ts",
    ],
  },
  {
    name: "Typed commands, saved settings, filters, and two-point and PID control for apps in TypeScript",
    limits:
      "A string setting has up to 48 bytes, and a group up to four of them. Histograms and limiters need [the SDK](guides/firmware-sdk.md).",
    tests: ["firmware/app-api/tank.test.ts", "firmware/app-api/metrics.test.ts"],
  },
  {
    name: "Switches with timed runs, minimum times and a longest on-time, which a gateway's interlock can hold",
    limits: "[The reference](reference/outputs.md#holds) has the limits of a hold.",
    tests: ["firmware/switch/long-sequences.test.ts", "firmware/switch/with-gateway.test.ts"],
  },
  {
    name: "Schedules and daily amounts that withstand a gateway's wrong clock",
    limits:
      "Without a clock chip, a board takes any gateway's time after a power cut. Only a gateway with systemd knows [whether its clock is synchronised](guides/schedules.md#when-the-clocks-disagree).",
    tests: ["firmware/app-api/clock-steps.test.ts", "firmware/app-api/clock-orders.test.ts"],
  },
  {
    name: "Saved values that keep their meaning through updates and rollbacks",
    limits: "[The guide](guides/saved-values.md#limits) names the values that are not converted.",
    tests: ["firmware/updates/saved-values.test.ts"],
  },
  {
    name: "Groups of three or five boards with a duty, shared settings, totals and readings",
    limits:
      "[A group](guides/board-groups.md) needs an RS-485 pair or an MQTT topic, and a watchdog. It has one duty.",
    tests: [
      "firmware/group/topic.test.ts",
      "firmware/group/group.test.ts",
      "firmware/group/storm.test.ts",
      "firmware/group/pico.test.ts",
      "firmware/group/gateway.test.ts",
    ],
  },
  {
    name: "Apps with 64 metrics, 64 settings and states, and 32 commands",
    limits:
      "[Such an app](guides/large-apps.md) needs a Pico's large layout, a Wi-Fi board or a C component. A Wi-Fi board needs new firmware for its first such app, and an ESP32 then needs ESP-IDF.",
    tests: ["firmware/system/large-app.test.ts", "firmware/system/large-tables.test.ts"],
  },
  {
    name: "Apps in TypeScript need memory only for their live data, and a soak test finds their leaks",
    limits: "A soak test runs on the virtual board, estimates a Pico's times, and sends no commands.",
    tests: ["boards/front-end/long-running.test.ts", "host/simulation/tools/soak.test.ts"],
  },
  {
    name: "Apps run on bare metal, in an RTOS task and as a Linux process, and the gateway detects its environment",
    limits:
      "The tests use a small scheduler of our own on QEMU's Cortex-M3. The [boards](#boards) and the [deployment files](#deployment-files) have their own limits. The gateway has not run in a cloud.",
    tests: [
      "conform/board.test.ts",
      "conform/posix.test.ts",
      "conform/mps2.test.ts",
      "host/io/platform.test.ts",
      "environments/linux.test.ts",
      "environments/functions.test.ts",
    ],
  },
  {
    name: "An app can be exported as C sources for another program's firmware",
    limits:
      "Flash that is written once ran only on models. The tests do not build the ports for ESP-IDF and Zephyr.",
    tests: [
      "conform/component.test.ts",
      "firmware/component/calls.test.ts",
      "firmware/component/pico-sdk.test.ts",
      "firmware/component/freertos.test.ts",
      "firmware/component/written-once.test.ts",
    ],
  },
  {
    name: "C code has readings, settings and commands without an app, and a typed contract with one",
    limits:
      "The program and its app share the limits of one app. A call has at most three numbers and one array.",
    tests: ["firmware/component/program.test.ts", "firmware/component/program-and-app.test.ts"],
  },
  {
    name: "A C program goes on while its app loops, crashes or is updated",
    limits: "The time budget cannot end a C function that does not return.",
    tests: ["firmware/component/guest.test.ts", "firmware/component/control-loop.test.ts"],
  },
  {
    name: "A C program's faults are reported at their lines, and its firmware is updated through MCUboot",
    limits: "The tests use a stand-in for MCUboot, and raise faults only on a Cortex-M3 without an RTOS.",
    tests: ["firmware/component/product.test.ts", "firmware/component/mcuboot.test.ts"],
  },
  {
    name: "Battery apps with a duty cycle, and tests that estimate a battery's life",
    limits:
      "No current has been measured. The estimates use data sheets, and assume the times to boot and to join.",
    tests: ["installations/tank-sensor.test.ts", "firmware/component/deep-sleep.test.ts"],
  },
  {
    name: "Whole projects for an ESP32 or a Pico W, with deep sleep and signed firmware updates on an ESP32",
    limits: "The tests use models of the vendors' SDKs. A Pico W's firmware changes only by cable.",
    tests: ["firmware/component/projects.test.ts", "firmware/component/firmware.test.ts"],
  },
  {
    name: "Signed app updates inside another program's firmware, on RISC-V and on Cortex-M",
    limits: "Xtensa chips have no app slots. Flash sectors have at most 4 KB.",
    tests: [
      "boards/back-end/relocatable.test.ts",
      "firmware/component/updates.test.ts",
      "firmware/component/mixed-fleet.test.ts",
    ],
  },
  {
    name: "Boards connect by MQTT over TLS, with failover between a site's brokers",
    limits: "The client speaks MQTT 3.1.1. Only exported components and virtual boards contain it.",
    tests: [
      "firmware/mqtt/mqtt-client.test.ts",
      "peers/board-mqtt.test.ts",
      "firmware/component/mqtt.test.ts",
    ],
  },
  {
    name: "Apps publish and subscribe to their own MQTT topics, directly or through the gateway",
    limits: "A message is delivered at most once. An app cannot ask for its device id.",
    tests: [
      "peers/app-topics.test.ts",
      "firmware/native/topics.test.ts",
      "host/gateway/services/app-topics.test.ts",
    ],
  },
  {
    name: "Breaker, retry, limiters, clocks, lock-free structures and Raft are available as a library for C",
    limits: "Raft in C has fixed members, a state of at most 384 bytes, and no linearizable reads.",
    tests: ["firmware/component/core.test.ts"],
  },
  {
    name: "Flashing of a Pico, an Arduino Uno and an ESP32, with verification and a question to the board about what it runs",
    limits:
      "A Pico's UF2 drive cannot be read back. The ESP32 was tested against a model of its boot ROM. ESP-IDF's own tools flash an app that is not on a base, and do not end the trial of a firmware update. A board with a prebuilt image is not asked.",
    tests: [
      "boards/flashers/uf2-drive.test.ts",
      "boards/flashers/stk500.test.ts",
      "boards/flashers/images.test.ts",
      "host/develop/ask-board.test.ts",
      "host/develop/base-origin.test.ts",
    ],
  },
  {
    name: "Links over USB serial, and over Wi-Fi through an ESP-AT module",
    limits: "The module was tested as a model.",
    tests: [
      "firmware/native/usb.test.ts",
      "firmware/native/wifi.test.ts",
      "host/cli/one-cable.test.ts",
      "peers/serial-pty.test.ts",
    ],
  },
  {
    name: "Boards keep days of readings and changes of states, and values by key, in flash",
    limits:
      "The [table of targets](reference/targets.md) says which boards do. Without a clock chip, the times of readings between two power cuts are estimates.",
    tests: [
      "firmware/flash/backlog.test.ts",
      "firmware/flash/first-apps.test.ts",
      "firmware/flash/late-states.test.ts",
      "firmware/flash/lost-states.test.ts",
      "firmware/flash/values.test.ts",
      "firmware/flash/pico.test.ts",
    ],
  },
  {
    name: "Signed updates with two slots and automatic rollback",
    limits: "The boards' cryptography has not been audited.",
    tests: [
      "firmware/updates/update.test.ts",
      "firmware/updates/pico.test.ts",
      "firmware/updates/crypto.test.ts",
    ],
  },
  {
    name: "Automatic recovery: watchdog, app restart, rollback, isolation, re-flashing and failover",
    limits: "An update does not replace the loader.",
    tests: [
      "firmware/system/crash-loop.test.ts",
      "firmware/system/outputs.test.ts",
      "firmware/native/restart.test.ts",
      "host/gateway/services/recovery.test.ts",
      "firmware/updates/update.test.ts",
      "firmware/updates/pico.test.ts",
    ],
  },
  {
    name: "A new project with tests and CI from one command",
    tests: ["host/cli/develop.test.ts", "peers/pack.test.ts"],
  },
  {
    name: "Static analysis of what a firmware image can access, and of its stack and cycles",
    limits: "In larger apps it often cannot tell which pin or metric a callback uses, and then says so.",
    tests: ["boards/inspect/inspect.test.ts", "boards/inspect/against-runs.test.ts"],
  },
  {
    name: "New settings for a Wi-Fi board through its gateway, with rollback",
    limits: "It ran only on stand-ins for the SDKs, and changes one board with each command.",
    tests: ["firmware/component/wifi-change.test.ts", "firmware/component/wifi-commands.test.ts"],
  },
  {
    name: "A self-test for a real Pico, ESP32 or Pico W",
    limits: "Nobody has run it on a real board.",
    tests: ["firmware/native/board-check.test.ts", "firmware/component/wifi-check.test.ts"],
  },
];
