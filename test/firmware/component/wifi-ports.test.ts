// @module-tag release
// @needs gcc
/**
 * The contract of a Wi-Fi board's port: whatever its SDK does, the board finds a broker again, its app keeps
 * running, and no output outlasts its limit. The tests judge what the broker hears and what the pin does.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { beforeAll, describe, expect, test } from "vitest";
import { answersIn, appAnswerIn } from "../../../boards/flashers/wifi-console.ts";
import { explained } from "../../../host/develop/wifi/esp32.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import { eventsOf, type Fault, PORTS, portProgram, runBoard } from "../../support/component/wifi-ports.ts";
import { byTier, IS_HUNT, seedsByTier } from "../../support/tier.ts";
import { KEY } from "../../support/updates/releases.ts";

/** docs/guides/wifi-boards.md states these two. */
const BACK_SECONDS_MAX = 360;
const LATE_MS_MAX = 2;
const LIMIT_MS = 500;
const SUBSCRIBE = 8;
const ALWAYS = 9999;
const FAULTS = [
  ...["no access point", "silent drop", "stalled radio", "radio does not start", "join without an end"],
  ...["first authentication fails", "no DHCP", "no DNS", "TLS fails", "wrong login", "no memory"],
  ...["no memory for a connection", "broker closes", "full send buffer", "wrong certificate"],
  ...["slow flash", ...[1, 2, 3].flatMap((node) => [`dead node-${node}`, `frozen node-${node}`])],
];

/** The board must be heard again from the second `backBy` on, and report `remedy` or nothing. */
const CASES: readonly { title: string; faults: Fault[]; backBy: number; remedy?: ErrorCode }[] = [
  // cyw43_cb_process_async_event() ignores CYW43_EV_DISASSOC_IND. See also espressif/esp-idf#5717.
  {
    title: "the access point drops it without an event",
    faults: [["silent drop", 60, 61]],
    backBy: 210,
    remedy: "NETWORK_REJOINED",
  },
  // In espressif/esp-idf#2183, stopping and starting helps. cyw43_ll_wifi_join() would wait for 11 s.
  { title: "its radio stalls", faults: [["stalled radio", 60, 61]], backBy: 335, remedy: "RADIO_RESTARTED" },
  // cyw43_wifi_set_up() hides this (micropython/micropython#11247). esp_wifi.h lists ESP_ERR_NO_MEM for it.
  {
    title: "its radio does not start",
    faults: [["radio does not start", 0, 5]],
    backBy: 25,
    remedy: "RADIO_RESTARTED",
  },
  // In espressif/esp-idf#2020, no event follows esp_wifi_connect().
  { title: "a join never ends", faults: [["join without an end", 0, 5]], backBy: 45 },
  // Both drivers try only once: espressif/esp-idf#177 and raspberrypi/pico-sdk#1054.
  { title: "the access point starts later", faults: [["no access point", 0, 60]], backBy: 80 },
  // After CYW43_EV_LINK has ended the link, cyw43_wifi_link_status() says CYW43_LINK_JOIN for ever.
  { title: "the access point restarts", faults: [["no access point", 60, 70]], backBy: 105 },
  // cyw43_cb_process_async_event() withdraws CYW43_LINK_BADAUTH when a later authentication succeeds.
  {
    title: "each join seems to fail at first",
    faults: [["first authentication fails", 0, ALWAYS]],
    backBy: 10,
  },
  // Neither driver has an event for this. cyw43_tcpip_link_status() stays at CYW43_LINK_NOIP.
  { title: "DHCP does not answer", faults: [["no DHCP", 0, 20]], backBy: 45 },
  // An ESP32 needs sae_pwe_h2e for some such networks, and cyw43_ll_wifi_join() takes one kind at a time.
  { title: "the network has only WPA3", faults: [["only WPA3", 0, ALWAYS]], backBy: 20 },
  // Both SDKs begin with rules that hold in every country (esp_wifi.h, cyw43_arch.h).
  {
    title: "the network is on channel 13 of its country",
    faults: [
      ["channel 13", 0, ALWAYS],
      ["country", 0, 1],
    ],
    backBy: 10,
  },
  // With ESP-IDF's defaults, lwIP repeats a SYN for 18.5 s.
  {
    title: "two nodes have no power",
    faults: [
      ["dead node-1", 0, ALWAYS],
      ["dead node-2", 0, ALWAYS],
    ],
    backBy: 40,
  },
  // esp_tls_conn_new_sync() holds its memory until its timeout, and then returns 0 and not -1.
  {
    title: "two nodes accept connections and then say nothing",
    faults: [
      ["frozen node-1", 0, ALWAYS],
      ["frozen node-3", 0, ALWAYS],
    ],
    backBy: 40,
  },
  // tcp_connect() of ESP-TLS looks the name up before it sets any timeout.
  { title: "DNS does not answer", faults: [["no DNS", 0, 60]], backBy: 95 },
  // flash_safe_execute() turns interrupts off, and ESP-IDF runs only those in IRAM.
  { title: "flash is erased while its valve is open", faults: [["slow flash", 0, ALWAYS]], backBy: 15 },
  // esp_tls_init() then returns NULL.
  { title: "its heap is full", faults: [["no memory for a connection", 0, 20]], backBy: 55 },
  // esp_mbedtls_read() returns 0 after the broker's close_notify, and not an error.
  { title: "the broker closes the connection", faults: [["broker closes", 60, 61]], backBy: 70 },
  // After MBEDTLS_ERR_SSL_WANT_WRITE, mbedtls_ssl_write() must be called with the same arguments (ssl.h).
  { title: "it cannot send for a while", faults: [["full send buffer", 10, 50]], backBy: 85 },
];

describe.each(PORTS)("the port of the board %s", (port) => {
  let program: string;
  beforeAll(async () => {
    program = await portProgram(port);
  }, 240_000);

  async function expectRecovery(faults: readonly Fault[], backBy: number, seed: number) {
    const end = backBy + 100;
    const events = await runBoard(program, end, faults, seed);
    const story = `seed ${seed}: ${JSON.stringify(faults)}`;
    const longestGap = (name: string, from: number): number => {
      const seconds = [from, ...events(name).flatMap(({ second }) => (second > from ? second : [])), end];
      return Math.max(...seconds.map((second, at) => second - (seconds[at - 1] ?? from)));
    };
    // The board pings at least every 30 s, and its last connection must have begun in time.
    expect(longestGap("broker hears", backBy), story).toBeLessThan(32);
    expect(events("broker hears").findLast(({ value }) => value === SUBSCRIBE)?.second, story).toBeLessThan(
      backBy,
    );
    expect(longestGap("tick", 0), story).toBeLessThan(5);
    const openMs = events("valve was open").map(({ value }) => value);
    expect(Math.max(...openMs), story).toBeGreaterThanOrEqual(LIMIT_MS);
    expect(Math.max(...openMs), story).toBeLessThanOrEqual(LIMIT_MS + LATE_MS_MAX);
    return events;
  }

  test.each(CASES)("reaches a broker although $title", async ({ faults, backBy, remedy }) => {
    for (const seed of byTier({ short: [1], hunt: [1, 2, 3, 4, 5, 6] })) {
      const events = await expectRecovery(faults, backBy, seed);
      expect(events("warning").map(({ value }) => value)).toEqual(remedy ? [ERRORS[remedy].number] : []);
    }
  });

  test("is back in time after random faults", async () => {
    for (const seed of seedsByTier({ short: 1, hunt: 250 })) {
      const random = seededRandom(seed);
      const faults = Array.from({ length: 1 + random.below(12) }, (): Fault => {
        const from = random.below(600);
        const seconds = 1 + random.below(random.chance(0.5) ? 20 : 400);
        return [FAULTS[random.below(FAULTS.length)] as string, from, from + seconds];
      });
      const backBy = Math.max(...faults.map(([, , to]) => to)) + BACK_SECONDS_MAX;
      await expectRecovery([...faults, [`dead node-${random.below(5)}`, 0, ALWAYS]], backBy, seed);
    }
  }, 900_000);

  // The system reads its journal for the hello of a new connection.
  test("as a guest, restarts without a reset, and connects again without leaving its network", async () => {
    const faults: Fault[] = [
      ["guest", 0, 1],
      ["broker closes", 20, 21],
      ["unreadable flash", 20, 40],
    ];
    const events = await runBoard(program, 120, faults);
    const secondsOf = (name: string) => events(name).map(({ second }) => second);
    expect(secondsOf("tick").filter((second) => second > 30 && second < 40)).toEqual([]);
    expect(secondsOf("tick").at(-1)).toBeGreaterThan(115);
    expect(events("broker hears").findLast(({ value }) => value === SUBSCRIBE)?.second).toBeGreaterThan(40);
    expect([events("join").length, events("radio off").length]).toEqual([1, 0]);
  });

  test("does not take a closed connection for a quiet one", async () => {
    const events = await runBoard(program, 70, [["broker closes", 60, 61]]);
    expect(events("broker hears").findLast(({ value }) => value === SUBSCRIBE)?.second).toBeGreaterThan(60);
  });

  // The app sets the meter's pin up twice, and gpio_config() ends an interrupt that it is not told of.
  test.each([
    ["handshakes and a radio restart", "TLS fails", 300],
    ["writes to flash", "slow flash", 20],
    ["a computation of 4 s", "long computation", 20],
  ])("counts every pulse at 500 Hz during %s", async (_title, fault, seconds) => {
    const faults: Fault[] = [
      ["pulses", 2, 2 + seconds],
      [fault, 0, seconds],
    ];
    const events = await runBoard(program, seconds + 10, faults);
    expect(events("radio off")).toHaveLength(Number(fault === "TLS fails"));
    expect(events("tick").at(-1)?.value).toBe(seconds * 1000);
    expect(events("pulses").at(-1)?.value).toBe(seconds * 500);
  });

  // gpio_isr_loop() does not say which edge came, and the pin may have bounced back by then.
  test("counts a bouncing contact once for each pulse, also while it is busy", async () => {
    const events = await runBoard(program, 30, [
      ["pulses", 2, 22],
      ["bounces", 2, 22],
      ["long computation", 8, 12],
    ]);
    expect(events("pulses").at(-1)?.value).toBe(20 * 500);
  });

  if (port === "esp32-c3")
    test("counts each edge once in light sleep, and afterwards", async () => {
      const events = await runBoard(program, 90, [
        ["own task", 0, ALWAYS],
        ["sleep", 10, 12],
        ["slow pulses", 2, 82],
      ]);
      expect(events("light sleep").length).toBeGreaterThan(400);
      expect(events("tick").at(-1)?.value).toBe(80 * 10);
    });

  if (port === "esp32-c3")
    describe("with an antenna that fails at full power", () => {
      const [FULL, LOW] = [80, 34];
      const POOR: Fault = ["poor antenna", 0, ALWAYS];
      const values = (events: ReturnType<typeof eventsOf>, name: string) =>
        events(name).map(({ value }) => value);

      // The driver gives AUTH_EXPIRE there: espressif/arduino-esp32#6767.
      test("it joins with less, says so once, and keeps that through a radio restart and a reset", async () => {
        const events = await runBoard(program, 400, [
          POOR,
          ["stalled radio", 40, 41],
          ["app hangs", 350, 358],
        ]);
        expect(values(events, "join").join()).toMatch(new RegExp(`^${FULL},${FULL}(,${LOW}){3,}$`));
        expect(events("broker hears").at(-1)?.second).toBeGreaterThan(Number(events("reset")[0]?.second));
        expect(values(events, "warning")).toEqual([
          ERRORS.RADIO_POWER_LOWERED.number,
          ERRORS.RADIO_RESTARTED.number,
        ]);
      });

      test("it returns to full power when it needs that, and a missing network changes nothing", async () => {
        const events = await runBoard(program, 200, [
          ["poor antenna", 0, 50],
          ["no access point", 50, 100],
          ["far away", 50, ALWAYS],
        ]);
        const whileMissing = events("join").filter(({ second }) => second > 50 && second < 100);
        expect(new Set(whileMissing.map(({ value }) => value))).toEqual(new Set([LOW]));
        expect([values(events, "join").at(-1), Number(events("broker hears").at(-1)?.second) > 150]).toEqual([
          FULL,
          true,
        ]);
      });

      test("its console gives the driver's reason", async () => {
        const faults = [POOR, ["far away", 0, ALWAYS]].flat().map(String);
        const printed = execFileSync(program, ["1", "10", ...faults], {
          input: "tardi-wifi status\n",
          stdio: "pipe",
        });
        expect(answersIn(printed.toString()).map(explained)).toEqual([
          expect.stringContaining("reason is 2, AUTH_EXPIRE"),
        ]);
      });
    });

  if (port === "esp32-c3")
    describe("when a call of ESP-IDF fails", () => {
      // esp_timer.h lists ESP_ERR_NO_MEM for esp_timer_create().
      test("its task enforces a time limit until there is memory for a timer", async () => {
        await expectRecovery(
          [
            ["no memory for a timer", 1, 20],
            ["slow flash", 30, ALWAYS],
          ],
          15,
          1,
        );
      });

      // esp_sleep_enable_timer_wakeup() refuses a time beyond its counter.
      test("it does not enter a deep sleep that nothing would end", async () => {
        const events = await runBoard(program, 60, [
          ["power-down", 0, 3],
          ["wake-up is refused", 0, ALWAYS],
        ]);
        expect(events("radio off")).toHaveLength(1);
        expect(events("deep sleep")).toEqual([]);
      });

      test.each([
        ["full NVS", "Add --erase"],
        ["no memory for Wi-Fi", "Wi-Fi does not start"],
        ["no memory for a timer", "no memory for a timer"],
        ["no partition tardigrade", "needs an unencrypted partition"],
      ])("its console says why it cannot start: %s", (fault, advice) => {
        const { statuses, app } = asked(fault);
        expect([statuses, app]).toEqual([
          ["cannot start"],
          { kind: "problem", text: expect.stringContaining(advice) },
        ]);
      });

      test.each([
        ["small heap", "too little memory"],
        ["fragmented heap", "too little memory"],
        ["TLS fails", "TLS_FAILED"],
        ["open network", "it needs WPA2 or WPA3"],
        ["only WPA", "it needs WPA2 or WPA3"],
      ])("its console names the cause: %s", (fault, advice) => {
        expect(asked(fault).statuses.map(explained)).toEqual([expect.stringContaining(advice)]);
      });

      test("a base erases an NVS that it cannot open, and then starts", async () => {
        const events = await runBoard(program, 5, [
          ["full NVS", 0, ALWAYS],
          ["base", 0, ALWAYS],
        ]);
        expect([events("NVS erased").length, events("tick").length > 0]).toEqual([1, true]);
      });

      test("a new board names its own kind in its advice", () => {
        expect(asked("no settings").stdout).toContain("tardi wifi set --board esp32-c3`");
      });

      test("its console tells of a crash", () => {
        expect(asked("app hangs", 8).app).toMatchObject({ hasCrashed: true });
      });
    });

  /** Asks the console after a fault has lasted for some seconds. */
  function asked(fault: string, untilSecond = ALWAYS) {
    const input = "tardi-wifi status\ntardi-wifi app\n";
    const args = ["1", "12", fault, "0", `${untilSecond}`];
    const { stdout, stderr } = spawnSync(program, args, { input, encoding: "utf8" });
    return { statuses: answersIn(stdout), app: appAnswerIn(stdout), stdout, events: eventsOf(stderr) };
  }

  test("names its app on the console, and its device to the router", () => {
    const { app, events } = asked("nothing");
    expect(app).toMatchObject({ kind: "runs", version: "1.0.0", hasCrashed: false });
    expect(app?.kind === "runs" && app.lowestHeapBytes).toBe(port === "esp32-c3" ? 87_428 : undefined);
    expect(events("host name pot-1")).toHaveLength(1);
  });

  test("connects as soon as it has an address", async () => {
    for (const seed of [1, 2, 3, 4]) {
      const events = await runBoard(program, 90, [["no access point", 0, 60]], seed);
      expect(Number(events("broker hears")[0]?.second) - Number(events("address")[0]?.second)).toBeLessThan(
        1.5,
      );
    }
  });

  test.each(["nothing", "wrong login", "wrong certificate"])(
    "leaves its radio alone while a broker answers: %s",
    async (name) => {
      expect((await runBoard(program, 5000, [[name, 0, ALWAYS]]))("join")).toHaveLength(1);
    },
  );

  test("keeps its radio off while it sleeps, and joins again afterwards", async () => {
    const events = await runBoard(program, 100, [["sleep", 20, 22]]);
    expect(events("radio off")).toHaveLength(1);
    expect(events("join").map(({ second }) => Math.floor(second))).toEqual([0, 80]);
    expect(events("broker hears").at(-1)?.second).toBeGreaterThan(80);
  });

  test.each([true, false])("powers down only if it has settings: %s", async (hasSettings) => {
    const faults: Fault[] = [["power-down", 0, 3]];
    const events = await runBoard(program, 60, hasSettings ? faults : [...faults, ["no settings", 0, 1]]);
    expect(events(port === "pico-w" ? "radio off" : "deep sleep")).toHaveLength(Number(hasSettings));
  });
});

describe.runIf(IS_HUNT)("the drivers of an ESP32", () => {
  const FLOATS = -1;
  const HEATER = 6;
  const RELAY = 7;
  const FAN = 8;
  const LAMP = 17;
  let program: string;
  beforeAll(async () => {
    program = await portProgram("esp32-s3", "parts/app.ts", KEY.publicKey);
  }, 240_000);
  type Events = ReturnType<typeof eventsOf>;
  const run = (seconds: number, ...faults: Fault[]) =>
    runBoard(program, seconds, [["own task", 0, ALWAYS], ...faults]);
  const values = (events: Events, name: string) => events(name).map(({ value }) => value);
  /** Returns the percentage of the time for which each driven pin is high at that second. */
  const drivenAt = (events: Events, at: number) =>
    Object.fromEntries(
      Array.from({ length: 22 }, (_, pin) => [
        pin,
        events(`pin ${pin}`).findLast(({ second }) => second <= at)?.value ?? FLOATS,
      ]).filter(([, percent]) => percent !== FLOATS),
    );

  // esp_restart_noos() resets neither the pins nor the LED controller.
  test("switch every output off after each watchdog reset, until the app is stopped", async () => {
    const events = await run(60, ["app hangs", 0, ALWAYS]);
    expect(events("reset")).toHaveLength(5);
    for (const { second } of events("reset")) {
      expect(drivenAt(events, second + 0.2)).toMatchObject({ [HEATER]: 100, [RELAY]: 0, [LAMP]: 50 });
      expect(drivenAt(events, second + 0.5)[HEATER]).not.toBe(100);
    }
    expect(drivenAt(events, 60)).toEqual({ [RELAY]: 100, [FAN]: 100 });
  });

  test.each([
    ["no partition tardigrade", "needs an unencrypted partition"],
    ["no partition tardi_apps", 'need a partition "tardi_apps"'],
    ["no partition ota_1", "need the partitions ota_0 and ota_1"],
    ["no memory for a timer", "no memory for a timer"],
  ])("release every pin although the port cannot start again: %s", async (fault, advice) => {
    const { stderr } = await run(9, ["app hangs", 0, ALWAYS], [fault, 3, ALWAYS]).catch((error) => error);
    expect(stderr).toContain(advice);
    expect(drivenAt(eventsOf(stderr), 9)).toEqual({});
  });

  test("release every pin although Wi-Fi crashes at each start", async () => {
    expect(drivenAt(await run(9, ["app hangs", 0, ALWAYS], ["Wi-Fi panics", 3, ALWAYS]), 9)).toEqual({});
  });

  test("end PWM at its time limit while the flash is busy, and start it again", async () => {
    const openMs = values(await run(7, ["slow flash", 0, 2]), "valve was open");
    expect([openMs[0], openMs.at(-1)]).toEqual([301, expect.closeTo(300, -1)]);
    expect(openMs.length).toBeGreaterThan(2);
  });

  test("do not switch a fan fully on for a new frequency", async () => {
    expect(new Set(values(await run(3), `pin ${FAN}`))).toEqual(new Set([100, 75]));
  });

  test.each(["nothing", "app traps", "panic during a read"])("reach every part after: %s", async (fault) => {
    const events = await run(7, [fault, 2, 3]);
    const expected = {
      i2c: 42,
      spi: 1 + 14 + 15,
      uart: 2,
      onewire: 0,
      width: 70,
      "strip bytes": 3,
      adc: 0x4004,
    };
    for (const [name, value] of Object.entries(expected))
      expect(events(name).find(({ second }) => second > 4)?.value, name).toBe(value);
    expect(drivenAt(events, 7)).toMatchObject({ 14: 100, 15: 100 });
  });

  test.each([
    ["no parts", "i2c", "PART_MISSING"],
    ["part refuses", "i2c", "PART_REFUSED"],
    ["SDA is shorted", "i2c", "BUS_STUCK"],
    ["no parts", "onewire", "PART_MISSING"],
    ["UART overflows", "uart", "INPUT_LOST"],
    ["ADC is in use", "adc", "PART_BUSY"],
  ] as const)("report a fault, and work again after it: %s, on %s", async (fault, name, code) => {
    const [before, during, after] = values(await run(4, [fault, 2, 3]), name);
    expect([during, after]).toEqual([-ERRORS[code].number, before]);
  });

  // gpio_install_isr_service() allocates its table of handlers.
  test("give edges to a restarted app, although the first one lacked the memory", async () => {
    const events = await run(7, ["no memory for interrupts", 0, 1], ["app traps", 1, 2], ["pulses", 3, 4]);
    expect(values(events, "tick").at(-1)).toBe(1000);
  });

  test("keep stored values through erases and a reset, and count edges meanwhile", async () => {
    const events = await run(120, ["panic during a read", 5, 6], ["pulses", 8, 118]);
    const rounds = values(events, "rounds");
    expect(rounds).toEqual(Array.from({ length: 118 }, (_, at) => at + 1));
    expect(events("erase").at(-1)?.second).toBeGreaterThan(8);
    expect(values(events, "tick").at(-1)).toBe(110_000);
  });

  test("keep a value beside the journal, through a reset, without the partition tardi_data", async () => {
    const events = await run(8, ["no partition tardi_data", 0, ALWAYS], ["panic during a read", 5, 6]);
    expect(values(events, "rounds")).toEqual([1, 2, 3, 4, 5, 6]);
  });

  test("tell the app that a value is not stored in protected flash", async () => {
    const events = await run(3, ["protected flash", 2, ALWAYS]);
    expect(values(events, "rounds")[1]).toBe(-ERRORS.JOURNAL_FAILED.number);
  });

  test.each([
    ["Wi-Fi hangs", [60]],
    ["nothing", []],
  ])("restart a firmware on trial only if its app does not start: %s", async (fault, seconds) => {
    const events = await run(65, ["firmware on trial", 0, 1], [fault, 0, 62]);
    expect(events("reset").map(({ second }) => second)).toEqual(seconds);
  });

  test("leave NVS to the old firmware while a base is on trial", async () => {
    const faults: Fault[] = [
      ["base", 0, ALWAYS],
      ["firmware on trial", 0, 1],
      ["full NVS", 0, 59],
    ];
    const events = await run(65, ...faults);
    expect([events("NVS erased"), events("reset").map(({ second }) => second)]).toEqual([[], [60]]);
  });
});
