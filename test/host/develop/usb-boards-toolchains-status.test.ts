/** Finding a Pico at its cable, its Wi-Fi status, and the check that a vendor's toolchain is installed. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, describe, expect, test, vi } from "vitest";
import { wifiBoard } from "../../../boards/definitions/targets.ts";
import { isImage } from "../../../host/develop/flash/flash-image.ts";
import { flashTarget, openLink, usbBoard } from "../../../host/develop/usb-boards.ts";
import { sdkWarningsOf } from "../../../host/develop/vendor/sdk-versions.ts";
import { checkToolchain } from "../../../host/develop/vendor/toolchains.ts";
import { settledStatus } from "../../../host/develop/wifi/status.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { HastyClock } from "../../support/hasty-clock.ts";
import { ManualClock, settle } from "../../support/manual-clock.ts";

const scratch = scratchFolder();

function write(path: string, text = ""): void {
  mkdirSync(dirname(join(scratch, path)), { recursive: true });
  writeFileSync(join(scratch, path), text);
}

function fakeStream() {
  return { write: vi.fn(), close: vi.fn(), onData: vi.fn(), onDrain: vi.fn(), onClose: vi.fn() };
}

afterEach(() => vi.unstubAllEnvs());

describe("a Pico at its cable", () => {
  const pico = (serialNumber: string, more: object = {}) => ({
    path: `port-${serialNumber}`,
    serialNumber,
    vendorId: "2e8a",
    productId: "000a",
    manufacturer: "Tardigrade",
    ...more,
  });
  function computerWith(...plugged: object[]) {
    const streams: ReturnType<typeof fakeStream>[] = [];
    const open = vi.fn(async (_name: string, _options: object) => streams[streams.push(fakeStream()) - 1]);
    const clock = new HastyClock();
    return { computer: Object({ clock, ports: { list: async () => plugged, open } }), clock, open, streams };
  }

  test("is told from other boards by its USB names, and is never guessed among several", async () => {
    const others = [
      pico("V", { vendorId: "1234" }),
      pico("P", { productId: "0005" }),
      pico("M", { manufacturer: "Other" }),
    ];
    expect(await usbBoard(computerWith(...others, pico("A")).computer, undefined)).toBe("usb:A");
    const { computer } = computerWith(pico("A"), pico("B"));
    expect([
      await usbBoard(computer, "port-B"),
      await usbBoard(computer, "usb:a"),
      await usbBoard(computer, "other"),
    ]).toEqual(["usb:B", "usb:A", undefined]);
    await expect(usbBoard(computer, undefined)).rejects.toThrow("2 boards are plugged in");
  });

  test("is sent to its boot loader at 1200 baud, and its drive gets 20 seconds to appear", async () => {
    const { computer, clock, open, streams } = computerWith(pico("A"), pico("B", { productId: "0009" }));
    const choice = { boardId: "RPI-RP2", title: "a Pico", drive: scratch };
    await expect(flashTarget(computer, { ...choice, port: "port-B" })).rejects.toThrow("is a Pico 2");
    await expect(flashTarget(computer, { ...choice, port: "port-C" })).rejects.toThrow("No Pico with an app");
    const target = await flashTarget(computer, { ...choice, port: "port-A" });
    await expect(target.drive()).rejects.toThrow("no RPI-RP2 drive appeared");
    expect([open.mock.calls, streams[0]?.close.mock.calls.length, clock.nowMs, await target.port()]).toEqual([
      [["usb:A", { baudRate: 1200 }]],
      1,
      20_000,
      "usb:A",
    ]);
  });

  test("keeps its link over a reset, until the link is closed", async () => {
    const { computer, open, streams } = computerWith(pico("A"));
    const link = await openLink(computer, "port-A");
    const heard: unknown[] = [];
    link.onData((bytes) => heard.push(bytes));
    link.onDrain(() => heard.push("drained"));
    link.onClose(() => heard.push("closed"));
    const emit = async (at: number, event: "onData" | "onDrain" | "onClose", value?: string) => {
      streams[at]?.[event].mock.lastCall?.[0](value);
      await settle();
    };
    await emit(0, "onClose");
    await emit(1, "onData", "bytes");
    await emit(1, "onDrain");
    link.write(Uint8Array.of(7));
    link.close();
    await emit(1, "onClose");
    expect([heard, streams[1]?.write.mock.calls, streams[1]?.close.mock.calls.length]).toEqual([
      ["bytes", "drained", "closed"],
      [[Uint8Array.of(0)], [Uint8Array.of(7)]],
      1,
    ]);
    expect(open.mock.calls).toEqual([0, 1].map(() => ["usb:A", { baudRate: 115_200 }]));
  });

  test.each([
    [["wifi: joining\r\nwifi: onl", "ine\r\n"], "online"],
    [["wifi: off\r\nwifi: resting\r\n"], "resting"],
    [["wifi: wrong password\r\n"], "Wi-Fi: wrong password. Give"],
    [["wifi: joining\r\n", "x".repeat(300)], "After 150 s, the board's Wi-Fi status is still: joining."],
  ])("that prints %j has the status %s", async (chunks, outcome) => {
    const [stream, clock] = [fakeStream(), new ManualClock()];
    const status = settledStatus(Object(stream), Object(clock)).catch((error) => error.message);
    expect(clock.waiting).toEqual([150_000]);
    for (const chunk of chunks) stream.onData.mock.lastCall?.[0](Buffer.from(chunk));
    await clock.advance(outcome.startsWith("After") ? 150_000 : 0);
    expect([await status, clock.waiting, stream.close.mock.calls.length]).toEqual([
      expect.stringContaining(outcome),
      [],
      1,
    ]);
  });
});

test.each([
  ["app.ts", "pico", false],
  ["app.UF2", "pico", true],
  ["blink", "esp32", false],
  ["app.bin", "esp32", true],
  ["firmata", "esp32", true],
  ["app.ts", "uno", true],
  ["app.ts", "virtual", false],
])("%s for the board %s is a finished image: %s", (file, board, expected) => {
  expect(isImage(file, board)).toBe(expected);
});

describe("a vendor's toolchain", () => {
  function problemOf(board: string): string {
    try {
      checkToolchain(Object(wifiBoard(board)));
      return "none";
    } catch (error) {
      return Object(error).message;
    }
  }

  test("for an ESP32 is found by its own Python, or on the PATH", () => {
    const python = join(scratch, "python");
    const cases = [
      ["", python, ""],
      ["idf", scratch, ""],
      ["idf", python, ""],
      ["", "", join(scratch, "tools")],
    ];
    for (const path of ["python/bin/python", "python/Scripts/python.exe", "tools/idf.py"]) write(path);
    const problems = cases.map(([idf, environment, path]) => {
      vi.stubEnv("IDF_PATH", idf).stubEnv("IDF_PYTHON_ENV_PATH", environment).stubEnv("PATH", path);
      return problemOf("esp32").includes("needs ESP-IDF");
    });
    expect(problems).toEqual([true, true, false, false]);
  });

  test("for a Pico W needs the SDK, its libraries, CMake and a compiler", () => {
    vi.stubEnv("PICO_SDK_PATH", join(scratch, "sdk"))
      .stubEnv("PICO_TOOLCHAIN_PATH", "")
      .stubEnv("PATH", join(scratch, "bin"));
    for (const [added, problem] of [
      [[], "PICO_SDK_PATH does not name it"],
      [["sdk/pico_sdk_init.cmake", "sdk/lib/lwip/src"], "lacks its libraries"],
      [
        ["sdk/lib/cyw43-driver/src", "sdk/lib/mbedtls/library", "sdk/lib/tinyusb/src"],
        "needs cmake and arm-none-eabi-gcc on",
      ],
      [["bin/cmake.exe"], "needs arm-none-eabi-gcc on"],
    ] as const) {
      for (const path of added) write(path);
      expect(problemOf("pico-w")).toContain(problem);
    }
    vi.stubEnv("PICO_TOOLCHAIN_PATH", "elsewhere");
    expect(problemOf("pico-w")).toBe("none");
  });

  test("of a version that was not tried gets a warning", () => {
    vi.stubEnv("IDF_PATH", join(scratch, "idf"));
    const warnings = () => sdkWarningsOf(Object(wifiBoard("esp32")));
    expect(warnings()).toEqual([]);
    for (const [minor, count] of [
      ["5", 0],
      ["x", 0],
      ["4", 1],
    ] as const) {
      write("idf/tools/cmake/version.cmake", `set(IDF_VERSION_MAJOR 5)\nset(IDF_VERSION_MINOR ${minor})`);
      expect(warnings()).toHaveLength(count);
    }
    expect(warnings()[0]).toContain("You have ESP-IDF 5.4");
  });
});
