/** The sections of docs/status.md that say how far each board, system and deployment file was tried. */
import { table } from "./markdown.ts";

type Tried = readonly [what: string, howFar: string];

const BOARDS: readonly Tried[] = [
  ["virtual board and Linux process (`virtual`, `posix`)", "CI runs the conformance suite."],
  [
    "Pico (`pico`)",
    "CI runs the conformance suite on our emulator, and boots through the real ROM on `rp2350js`. The hunt adds signed updates and the suite without buses and drivers on that ROM.",
  ],
  [
    "Pico 2 (`pico2`)",
    "It has the Pico's tests, of which CI runs the suite's main part and the boot. USB, buses, edges, clocks and the dormant mode ran only on our emulator, and the ROM's UF2 drive only as a model. Thumb-2 code ran on our emulator and on QEMU.",
  ],
  [
    "[micro:bit V1](guides/microbit.md) (`microbit`)",
    "CI checks readings, a command and resets on QEMU. The hunt adds the conformance suite without buses and drivers. Its ADC is untested.",
  ],
  [
    "any chip with GCC or Clang (`--sdk cmake`)",
    "CI runs the conformance suite on QEMU's Cortex-M3, and app updates on its RV32IMC. The hunt draws the other processors, and checks readings on Renode's nRF52840. Code for a Cortex-M0 runs on a Cortex-M3 that faults at misaligned accesses.",
  ],
  [
    "Pico SDK 2.3 (`--sdk pico-sdk`)",
    "Only the hunt uses the real SDK, on `rp2350js`. It checks readings, drivers, time limits, edges and app updates. It does not check PWM signals, the watchdog, real resets, real flash writes, or edges on the Pico 2.",
  ],
  [
    "FreeRTOS (`--sdk freertos`)",
    "CI runs a control loop beside the app under a real kernel on QEMU, without the conformance suite.",
  ],
  [
    "[ESP32-C3](guides/wifi-boards.md) (`esp32-c3`, `--sdk esp-idf`)",
    "**The base has not run on hardware, and somebody must first build it with ESP-IDF.** That of version 0.6.0 ran once on a modified QEMU with the real ROM and boot loader, which CI cannot repeat. There it was flashed, joined an open network, used TLS, took updates of its app and its firmware, rolled both back, and slept. It was built from ESP-IDF 5.5.3 without `idf.py`, with Debian's compiler, with other copies of the Wi-Fi libraries, and with substitutes for lwIP, Mbed TLS, the heap and the C and C++ libraries. The emulator's USB console, ADC, sleep and cache invalidation were added for that trial, and so prove little. The base took 1.09 of its partition's 1.64 MB, and a small app left 87 KB of heap, but your sizes will differ. Later changes, such as the console's answer to `tardi flash` and the reserve for TLS, have run only against our stand-ins. WPA2, WPA3, real USB, the lower transmit power, waking by a pin, buses, edges, PWM and ESP-IDF 6 are untried. An earlier trial saw a watchdog reset in the wait for an interrupt, whose cause is not known.",
  ],
  [
    "ESP32-C6 (`esp32-c6`)",
    "The base compiles against the headers of ESP-IDF 5.5.3, with Debian's compiler. **It has not been linked or run.**",
  ],
  [
    "ESP32, ESP32-S3 (`esp32`, `esp32-s3`)",
    "The port compiles against those headers, but only to assembly, and with the compiler for an ESP8266. **It has not been linked or run.**",
  ],
  [
    "Pico W, Pico 2 W (`pico-w`, `pico2-w`)",
    "The port links with the Pico SDK 2.2.0, but its code for the country, the host name and WPA3 has not been linked. **No image has run.** Updates run on an emulated Pico over a serial link. WPA2, WPA3, `.local` names and updates over Wi-Fi are untried.",
  ],
  [
    "Zephyr (`--sdk zephyr`)",
    "**CI cannot build Zephyr**, and runs only the port's drivers and flash code against stand-ins. The port was tried once by hand, on QEMU's `mps2/an385` with a third party's copy of Zephyr 4.3.0, whose scheduler has changes of its own. It ran under a real MCUboot 2.3.0-dev that swapped using offset, on Zephyr's simulated flash with units of 8 bytes, without the MPU, and on a serial link. A program without an app kept a setting, reported a fault and an assert at their lines, took a new firmware, and left one that crashed. A further firmware brought an app, which looped, crashed, was updated and was rolled back, while a control loop of 20 ms missed no period. Power cuts, MQTT, pins, buses, the watchdog, real flash and other versions of Zephyr were not tried there.",
  ],
];

const STAND_INS = `The Wi-Fi boards' own C files run against [stand-ins for the SDKs](../test/fixtures/wifi-ports), which we wrote from the vendors' sources and bug reports, and against Improv's own client. CI does that for the ESP32-C3, and the hunt for the Pico W. [One suite](../test/conform/ports.test.ts) runs the parts' drivers over the ports for ESP-IDF, the Pico SDK and Zephyr. CI also starts [one base](guides/wifi-boards.md#flash-without-esp-idf) with two apps and two keys on QEMU, with a model of an ESP32's two firmwares.

The stand-ins model neither a second core, the timing of buses nor a Pico's PIO. No browser has set up a board, and \`tardi dev --device\` has run only with a virtual one. No test runs an ESP32's serial link, its wake-up by a pin, its mapping of an app from flash, or its writes to the other firmware's partition. [Parts](reference/parts.md) says how each driver was checked.`;

const SYSTEMS: readonly Tried[] = [
  ["Linux on x64", "All tests run there."],
  [
    "Linux on 64-bit Arm, such as a Raspberry Pi",
    "The hunt tests firmware builds, the library and a gateway under QEMU, but not on a real machine.",
  ],
  [
    "[Windows](guides/service.md#use-tardigrade-on-windows) on x64",
    "The hunt tests firmware builds, the library, a gateway and a site under Wine, but not on Windows itself.",
  ],
  ["macOS", "It has not been tried."],
];

const DEPLOYMENT =
  "The hunt runs these files in a QEMU guest with Debian 12, and checks that each acknowledged reading survives the faults.";

const FILES: readonly Tried[] = [
  [
    "`kubernetes.yaml`",
    "It runs on one node of Kubernetes 1.34 with containerd 1.6 and a local volume. The pod is deleted, is killed, and loses its power.",
  ],
  [
    "`compose.yaml`",
    "It runs under Docker 20.10 with Compose 2. The container is replaced, and loses its power.",
  ],
  [
    "`tardigrade.service`",
    "It runs under systemd 252 with an emulated SD card. It restarts, hangs until the watchdog ends it, and loses its power.",
  ],
];

const CLOUDS = `Buildah builds the Dockerfile on a stand-in for \`node:26-bookworm-slim\`. A power cut loses the guest's page cache, but does not tear writes as a real card can. No managed cluster, cloud disk or physical card was tested.

The hunt also runs the [example function](examples/hosts/function.ts) in AWS's Lambda runtime client 4.0 and Google's Functions Framework 5.0, without a cloud. The test itself sets the variables by which the gateway detects a function. Azure Functions and WebContainers were not tested.`;

const tableOf = (title: string, rows: readonly Tried[]): string =>
  table(rows, [
    { title, of: ([what]) => what },
    { title: "how far it was tried", of: ([, howFar]) => howFar },
  ]);

export const PLATFORM_SECTIONS: readonly string[] = [
  "## Boards",
  tableOf("target", BOARDS),
  STAND_INS,
  "## Operating systems",
  tableOf("system", SYSTEMS),
  "## Deployment files",
  DEPLOYMENT,
  tableOf("file", FILES),
  CLOUDS,
];
