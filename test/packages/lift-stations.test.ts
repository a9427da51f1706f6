// @module-tag hunt
// @module-tag long
// @module-tag release
// @needs chromium mosquitto
/**
 * A company builds 60 lift stations with the installed package, in the way that the manual describes. Each test is one of
 * its twelve wishes, and continues where the one before has ended. Version 1.1 changes centimetres to millimetres, and
 * has two planted faults. Only the hardware is modelled.
 */
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import papaparse from "papaparse";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { CrashReport, Restart } from "../../host/model/service/crashes.ts";
import type { DeviceSummary, HistoryPoint } from "../../host/model/service/devices.ts";
import type { FirmwareView, RolloutView } from "../../host/model/service/rollouts.ts";
import { GATEWAY_HOST } from "../support/boards/desk.ts";
import { NETWORK } from "../support/boards/radio-bench.ts";
import { scratchFolder } from "../support/command-line.ts";
import { Box, type Factory, openFactory, writeBase } from "../support/lift-stations/box.ts";
import { Office } from "../support/lift-stations/office.ts";
import { AUTHORITY, Project, TARDI } from "../support/lift-stations/project.ts";
import { sheetOf, type Unit, unit } from "../support/lift-stations/units.ts";
import { cutOff, launchBrowser } from "../support/page/browser.ts";

const LONG = { timeout: 900_000 };
const PATIENCE = { timeout: 240_000, interval: 500 };
/** So many boxes are at the bench at a time. */
const SOCKETS = 4;
const VITEST = "node_modules/vitest/vitest.mjs run";
const TSC = "node_modules/typescript/bin/tsc -p";
const FIRST_SERIES = Array.from({ length: 60 }, (_, at) => unit(at + 1));
const UNITS = [...FIRST_SERIES, unit(61)];

const project = new Project(scratchFolder());
const office = new Office(project);
const boxes = new Map<string, Box>();
let factory: Factory;

const boxOf = (id: string) => boxes.get(id) as Box;
const soon = <Value>(look: () => Value) => expect.poll(look, PATIENCE);
const readingOf = ({ metrics }: DeviceSummary, name: string) => metrics.find((one) => one.name === name);
const firmwareOf = ({ id, state, version, revision }: DeviceSummary) =>
  `${id} ${state} ${version} ${revision}`;
const allRun = (version: string, units = UNITS) =>
  soon(async () => (await office.devices()).map(firmwareOf)).toEqual(
    units.map(({ id, revision }) => `${id} online ${version} ${revision}`),
  );
const restarts = async (query: string) =>
  (await office.get<{ restarts: Restart[] }>(`/api/restarts?limit=500&${query}`)).restarts;
const rollout = async (id: number) =>
  (await office.get<FirmwareView>("/api/firmware")).rollouts.find((one) => one.id === id) as RolloutView;
const update = (target: string, options: string) =>
  project.json<RolloutView>(`update ${target} lift-1.1.0.wasm ${options}`);
const levels = async (id: string) =>
  (await office.get<{ points: HistoryPoint[] }>(`/api/devices/${id}/telemetry?metric=level`)).points;
const lineOf = (file: string, text: string) =>
  project
    .read(file)
    .split("\n")
    .findIndex((line) => line.includes(text)) + 1;

function provision(box: Box, options: string) {
  const radio = `--network ${NETWORK.name} --gateway ${GATEWAY_HOST}:${office.mqttPort}`;
  return box.atBench((port) =>
    project.json(
      `provision lift-1.0.0.wasm ${options} --board esp32-c3 --port ${port} ${radio}`,
      `${NETWORK.password}\n`,
    ),
  );
}

async function provisionRow(one: Unit): Promise<void> {
  boxes.set(one.id, new Box(one.number, one, factory));
  expect(await provision(boxOf(one.id), `units.csv --id ${one.id}`)).toMatchObject({
    outcome: "provisioned",
  });
}

/** Fills a pit to just above its set point, and waits for one pump. Returns a function that empties it. */
async function startPump({ id, startCm }: Unit): Promise<() => Promise<void>> {
  const box = boxOf(id);
  box.levelCm = startCm + 1;
  await soon(() => box.pumps.filter(Boolean)).toEqual([true]);
  return async () => {
    box.levelCm = 30;
    await soon(() => box.pumps).toEqual([false, false]);
  };
}

function subscribe(username: string, password: string) {
  const broker = `-h localhost -p ${office.mqttPort} --cafile ${AUTHORITY} -t # -v`.split(" ");
  const started = project.start("mosquitto_sub", [...broker, "-u", username, "-P", password]);
  onTestFinished(() => started.kill());
  return started;
}

beforeAll(async () => {
  await project.install();
  await project.tardi("key new");
  await writeBase(project.path("esp32-c3.base"));
  await office.open();
}, LONG.timeout);

afterAll(async () => {
  for (const box of boxes.values()) box.radio.stop();
  await office.close();
  await project.close();
});

test("1. one program serves two hardware revisions, and both builds are one release", LONG, async () => {
  expect(await project.tardi("release app.ts --factory --base esp32-c3.base")).toMatch(
    /^lift-1.0.0.wasm: .*\n +hardware revisions: a, b\n/,
  );
  for (const [revision, pumps] of [
    ["a", "pin 4; pin 5"],
    ["b", "pin 3; pin 10"],
  ])
    expect(await project.tardi(`inspect lift-1.0.0.wasm --revision ${revision}`)).toContain(
      `drives  ${pumps}\n`,
    );
});

test("2. the firmware reads a Modbus meter, and a dead meter never stops the pumps", LONG, async () => {
  expect(await project.run(`${VITEST} meter`)).toMatch(/Tests +2 passed \(2\)/);
});

test("3. vitest runs both revisions against a model of the pit for a day, with types", LONG, async () => {
  await project.run(`${TSC} test`);
  expect(await project.run(`${VITEST} day`)).toMatch(/Tests +2 passed \(2\)/);
});

test(
  "4. one command gives each of 60 units its firmware, login, customer and calibration",
  LONG,
  async () => {
    factory = await openFactory(project);
    writeFileSync(project.path("units.csv"), sheetOf(UNITS));
    const waiting = FIRST_SERIES.values();
    await Promise.all(
      Array.from({ length: SOCKETS }, async () => {
        for (const one of waiting) await provisionRow(one);
      }),
    );

    await allRun("1.0.0", FIRST_SERIES);
    // Each probe gives another voltage at 100 cm.
    for (const box of boxes.values()) box.levelCm = 100;
    await soon(async () =>
      (await office.devices()).map((device) => [
        device.tags,
        device.reported?.start,
        device.reported?.stop,
        Math.round(readingOf(device, "level")?.value ?? 0),
      ]),
    ).toEqual(
      FIRST_SERIES.map(({ customer, startCm, stopCm }) => [[customer, "lift"], startCm, stopCm, 100]),
    );

    const record = project.read("provisioned.csv");
    const { data } = papaparse.parse<Record<string, string>>(record, { header: true, skipEmptyLines: true });
    expect(data.map(({ id, serial, revision, outcome }) => [id, serial, revision, outcome]).sort()).toEqual(
      FIRST_SERIES.map(({ id, number, revision }) => [
        id,
        `84:f7:03:00:00:${number.toString(16).padStart(2, "0")}`,
        revision,
        "provisioned",
      ]),
    );
    const passwords = Array.from(boxes.values(), ({ radio }) => radio.settings?.[5] ?? "");
    expect(new Set(passwords).size).toBe(FIRST_SERIES.length);
    expect(passwords.filter((password) => record.includes(password))).toEqual([]);
    expect((await subscribe("lift-02", passwords[0] as string).result).stderr).toMatch(/not authorised/i);
  },
);

test("5. the gateway restarts without losing history, and unit 61 needs no restart", LONG, async () => {
  const histories = () => Promise.all(FIRST_SERIES.map(({ id }) => levels(id)));
  const before = await histories();
  await office.stop("SIGKILL");
  // Every pump runs once while no gateway is there.
  await Promise.all(FIRST_SERIES.map(async (one) => (await startPump(one))()));
  await office.start();
  await soon(async () =>
    (await histories()).map((points, at) => [
      points.slice(0, before[at]?.length),
      // A board repeats an unchanged level every five minutes.
      [...new Set(points.slice(before[at]?.length).map(({ value }) => Math.round(value)))].slice(-2),
    ]),
  ).toEqual(FIRST_SERIES.map(({ startCm }, at) => [before[at], [startCm + 1, 30]]));

  const startedMs = async () => (await office.get<{ startedMs: number }>("/api/info")).startedMs;
  const started = await startedMs();
  await provisionRow(unit(61));
  await allRun("1.0.0");
  expect(await startedMs()).toBeCloseTo(started);
});

test(
  "6. an update goes to 2, 10 and all units, waits for pumps, and reaches offline units",
  LONG,
  async () => {
    project.checkOut("1.1");
    await project.tardi("release app.ts");
    const [pumping, offline] = [unit(7), unit(9)];
    const reconnect = await boxOf(offline.id).disconnect();
    await soon(async () => (await office.device(offline.id)).state).toBe("offline");
    const stopPump = await startPump(pumping);
    const { boot } = await office.device(pumping.id);

    const { id } = await update("tag:lift", "--wave-sizes 2,10 --watch 3s --patience 40s --keep --detach");
    await soon(async () => (await rollout(id)).waves.some(({ held }) => held)).toBe(true);
    expect(await office.device(pumping.id)).toMatchObject({ boot, version: "1.0.0" });
    expect(boxOf(pumping.id).pumps).toContain(true);
    await stopPump();
    await soon(async () => (await rollout(id)).state).toBe("done");
    const { waves, waveDevices = [] } = await rollout(id);
    const sizes = waves.map((phases) => Object.values(phases).reduce((sum, count) => sum + count));
    expect(sizes.slice(0, 3)).toEqual([2, 8, UNITS.length - 10]);
    const order = (await restarts(""))
      .filter(({ reason }) => reason === "update")
      .map(({ device }) => device)
      .reverse();
    expect([order.slice(0, 2).sort(), order.slice(2, 10).sort()]).toEqual(
      waveDevices.slice(0, 2).map((ids) => ids.toSorted()),
    );

    expect(order).not.toContain(offline.id);
    reconnect();
    await allRun("1.1.0");
    await soon(async () =>
      (await office.get<FirmwareView>("/api/firmware")).rollouts.map(({ state }) => state),
    ).toEqual(["done"]);

    // A box whose build had the other revision's pins would not move its pump.
    await Promise.all(UNITS.map(async (one) => (await startPump(one))()));
    await project.tardi("release app.ts --revision b --out only-b.wasm");
    expect(
      await project.node(`${TARDI} update lift-01 only-b.wasm --force --revision b`).result,
    ).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/no build for .*revision/),
    });
  },
);

test(
  "7. one command takes everyone back from a bad release, and its rollout stops by itself",
  LONG,
  async () => {
    // The fault shows after the rollout has ended.
    const flooded = ["lift-02", "lift-03"];
    for (const id of flooded) boxOf(id).float.isPressed = true;
    for (const id of flooded) await soon(async () => (await office.device(id)).stopped).toBeDefined();
    await project.tardi("rollout revert 1");
    await allRun("1.0.0");
    await soon(async () => (await rollout(1)).state).toBe("reverted");
    for (const id of flooded) {
      await soon(() => boxOf(id).pumps).toEqual([true, true]);
      boxOf(id).float.isPressed = false;
    }

    // The fault shows while the gateway watches the first two units, which have passed their trials.
    const sinceMs = Date.now();
    const { id, waveDevices: [canaries = []] = [] } = await update(
      "tag:lift",
      "--wave-sizes 2,10 --watch 24h --detach",
    );
    await soon(async () => (await rollout(id)).waves[0]).toEqual({ updated: 2 });
    const first = UNITS.find((one) => one.id === canaries[0]) as Unit;
    const box = boxOf(first.id);
    await (await startPump(first))();
    box.levelCm = first.startCm + 1; // It is the turn of pump 2.
    await soon(() => box.board.figures().traps).toBeGreaterThan(0);
    box.levelCm = 30;
    await soon(async () => (await rollout(id)).state).toBe("reverted");
    expect((await rollout(id)).reason).toContain(first.id);
    await allRun("1.0.0");
    await (await startPump(first))();
    const updated = (await restarts("")).filter(
      ({ reason, timeMs }) => reason === "update" && timeMs > sinceMs,
    );
    expect(updated.map(({ device }) => device).sort()).toEqual(canaries.toSorted());
  },
);

test("8. each unit keeps its set points and run hours from cm to mm, and back", LONG, async () => {
  /** Waits for readings of the present boots, at a new level. The gateway keeps that metric in its first unit. */
  const valuesAt = async (levelCm: number) => {
    for (const box of boxes.values()) box.levelCm = levelCm;
    await soon(async () =>
      (await office.devices()).map((device) => Math.round(readingOf(device, "level")?.value ?? 0)),
    ).toEqual(UNITS.map(() => levelCm));
    return (await office.devices()).map((device) => {
      const { start, stop, alarm } = device.reported ?? {};
      return { start, stop, alarm, hours: readingOf(device, "hours")?.value };
    });
  };
  const before = await valuesAt(20);
  expect(before.filter(({ hours = 0 }) => hours === 0)).toEqual([]);
  const expected = (perCm: number, alarm?: number) =>
    UNITS.map(({ startCm, stopCm }, at) => ({
      start: startCm * perCm,
      stop: stopCm * perCm,
      alarm,
      hours: before[at]?.hours,
    }));
  expect(before).toEqual(expected(1));

  const { id } = await update("tag:lift", "--waves 100 --watch 1s");
  expect(await valuesAt(15)).toEqual(expected(10, 3200));
  await project.tardi("shadow set lift-05 start=2600");
  await soon(async () => (await office.device("lift-05")).reported?.start).toBe(2600);

  await project.tardi(`rollout revert ${id}`);
  await allRun("1.0.0");
  await soon(async () => (await rollout(id)).state).toBe("reverted");
  expect(await valuesAt(10)).toEqual(expected(1).map((one, at) => (at === 4 ? { ...one, start: 260 } : one)));
});

test(
  "9. the office learns why unit 37 restarted while it was offline, and gets a failing test",
  LONG,
  async () => {
    const { id } = await update("lift-37", "--watch 1s");
    const box = boxOf("lift-37");
    const sinceMs = Date.now();
    const latest = async () => (await restarts("device=lift-37"))[0];
    // In one outage, the app crashes, the power fails twice, and the app hangs.
    const reconnect = await box.disconnect();
    box.float.isPressed = true;
    await soon(() => box.board.figures().traps).toBeGreaterThan(0);
    box.float.isPressed = false;
    // Within a minute, keepOffline() moves the waiting messages to flash.
    await soon(() => box.board.figures().messagesHeld).toBe(0);
    for (let cuts = 0; cuts < 2; cuts += 1) {
      box.board.powerCut();
      box.board.powerOn();
    }
    const { boot } = box.board.figures();
    box.amperes = 40;
    await soon(() => box.board.figures().boot).toBeGreaterThan(boot);
    box.amperes = 0;
    reconnect();
    await soon(async () => (await latest())?.reason).toBe("hang");
    await soon(async () => (await restarts("device=lift-37")).some(({ recording }) => recording)).toBe(true);
    // The unit runs another release by the time that somebody asks.
    await project.tardi(`rollout revert ${id}`);
    await allRun("1.0.0");

    const night = (await restarts("device=lift-37")).filter(({ timeMs }) => timeMs > sinceMs).reverse();
    const place = `protection.ts:${lineOf("protection.ts", "motor.peakAmperes =")}`;
    expect(night.map(({ reason }) => reason).join(" ")).toMatch(
      /^(exception )+power power (hang )+rollback$/,
    );
    expect(night[0]).toMatchObject({ version: "1.1.0", place });
    // The gateway adds the callers a little later.
    for (const words of [
      `in notePeak() at ${place}\n    called by checkPumps() at protection.ts:${lineOf("protection.ts", "notePeak(1")}`,
      "before: highWater",
      `hung at protection.ts:${lineOf("protection.ts", "while (")}`,
    ])
      await soon(() => project.tardi("crashes --device lift-37")).toContain(words);

    const replay = await project.tardi("crashes replay lift-37 --test test/night.test.mts");
    expect(replay).toContain("The replay is exact");
    const nightTest = () => project.node("--test test/night.test.mts").result;
    expect(await nightTest()).toMatchObject({ code: 1, stdout: expect.stringContaining(place) });
    const source = project.read("protection.ts");
    writeFileSync(project.path("protection.ts"), source.replace("[{ peak", "[{ peakAmperes: 0 }, { peak"));
    expect(await nightTest()).toMatchObject({ code: 0 });
  },
);

test(
  "10. releases are compared by crashes and restarts per unit-day, with each crash grouped",
  LONG,
  async () => {
    const { releases, crashes } = await project.json<CrashReport>("crashes");
    const [good, bad] = ["1.0.0", "1.1.0"].map((version) => releases.find((one) => one.version === version));
    expect(good).toMatchObject({ unitsEver: UNITS.length, crashes: 0, restarts: 0 });
    expect(bad).toMatchObject({
      unitsEver: UNITS.length,
      restarts: 2,
      comparison: { version: "1.0.0", verdict: "worse" },
    });
    expect(bad?.crashes).toBe(crashes.reduce((sum, { count }) => sum + count, 0));
    // The rates themselves appear after a whole unit-day, which would take this fleet 24 minutes for each release.
    expect(Math.min(good?.runningMs ?? 0, bad?.runningMs ?? 0)).toBeGreaterThan(0);
    expect(await project.tardi("crashes")).toMatch(
      /Crashes per unit-day.*Restarts per unit-day.*crashes more often than 1.0.0/s,
    );
    expect(crashes.map(({ reason, newIn }) => `${reason} ${newIn}`).sort()).toEqual([
      "exception 1.1.0",
      "hang 1.1.0",
    ]);
    expect(crashes.find(({ reason }) => reason === "exception")?.devices).toEqual(
      expect.arrayContaining(["lift-02", "lift-03", "lift-37"]),
    );
  },
);

test(
  "11. a box of the other revision takes over a station, and the old one is locked out",
  LONG,
  async () => {
    const [station, old] = [unit(11), boxOf("lift-11")];
    await (await startPump(station))();
    // A board reports a total a minute after it has changed, so a replacement may lose that minute.
    await sleep(70_000);
    const [before, history] = [await office.device(station.id), await levels(station.id)];
    old.radio.stop();
    boxes.set("scrap", old);
    const spare = new Box(100, { revision: "b", probe: station.probe }, factory);
    boxes.set(station.id, spare);
    expect(before.revision).toBe("a");
    expect(await provision(spare, `--id ${station.id} --revision b --replace`)).toMatchObject({
      outcome: "replaced",
    });
    await soon(async () => {
      const device = await office.device(station.id);
      return { ...device, hours: readingOf(device, "hours")?.value };
    }).toMatchObject({
      revision: "b",
      tags: before.tags,
      reported: { start: station.startCm, stop: station.stopCm },
      hours: expect.closeTo(readingOf(before, "hours")?.value ?? 0, 6),
    });
    expect((await levels(station.id)).slice(0, history.length)).toEqual(history);
    // The probe has stayed in the pit, so its calibration is still right.
    await project.tardi(`device replaced ${station.id} probe --use old`);
    await soon(async () => readingOf(await office.device(station.id), "level")?.value).toBeCloseTo(30, 0);
    await (await startPump(station))();

    old.radio.start();
    await soon(() => old.link.status).toBe("MQTT_LOGIN");
    expect((await office.device(station.id)).revision).toBe("b");
  },
);

test(
  "12. a program, mosquitto_sub and a phone show the fleet, and a customer only their units",
  LONG,
  async () => {
    const { customer } = unit(1);
    const all = UNITS.map(({ id }) => id);
    const own = UNITS.filter((one) => one.customer === customer).map(({ id }) => id);
    const { token } = await project.json(`token add ${customer} --role viewer --tags ${customer}`);
    const { password = "" } = await project.json(`user add ben --role viewer --tags ${customer}`);
    const idsIn = (text: string) => [...new Set(text.match(/lift-\d\d/g))].sort();

    writeFileSync(project.path("openapi.json"), JSON.stringify(await office.get("/openapi.json")));
    await project.run("node_modules/openapi-typescript/bin/cli.js openapi.json -o office/api.ts");
    await project.run(`${TSC} office`);
    const watch = async (bearer = "") =>
      JSON.parse(await project.run(`office/watch.ts ${office.url} ${bearer} lift-02`));
    const levelsOf = (ids: readonly string[]) =>
      Object.fromEntries(ids.map((id) => [id, expect.any(Number)]));
    expect(await watch(office.token)).toEqual({ levels: levelsOf(all) });
    expect(await watch(token)).toEqual({ levels: levelsOf(own), refusal: "DEVICE_UNKNOWN" });

    const browser = await launchBrowser();
    onTestFinished(() => browser.close());
    for (const [name, secret, ids, levelCm] of [
      ["ana", office.adminPassword, all, 33],
      ["ben", password, own, 36],
    ] as const) {
      const { output } = subscribe(name, secret);
      await soon(() => idsIn(output.stdout)).toEqual(ids);
      for (const box of boxes.values()) box.levelCm = levelCm;
      const heard = () =>
        Array.from(output.stdout.matchAll(/^tardi\/lifts\/(lift-\d\d) (.*)\n/gm))
          .filter(([, , json = ""]) => Math.round(JSON.parse(json).metrics.level.value) === levelCm)
          .join();
      await soon(() => idsIn(heard())).toEqual(ids);

      const page = await browser.newPage({
        viewport: { width: 360, height: 740 },
        isMobile: true,
        hasTouch: true,
      });
      await page.goto(office.url);
      await page.getByLabel("Name", { exact: true }).fill(name);
      await page.getByLabel("Password or token").fill(secret);
      await page.getByRole("button", { name: "Log in" }).tap();
      await page.getByText("live", { exact: true }).waitFor();
      // The list draws only the rows near the screen, so this scrolls through it.
      let shown = "";
      await soon(async () => {
        shown += await page.locator("body").innerText();
        await page.locator("tr[data-device]").last().scrollIntoViewIfNeeded();
        return idsIn(shown);
      }).toEqual(ids);
      expect(await cutOff(page)).toEqual([]);
      await page.getByRole("link", { name: "lift-01" }).first().tap();
      await soon(() => page.locator("main").innerText()).toMatch(new RegExp(`\\b${levelCm}(\\.\\d+)?\\s*cm`));
      expect(await cutOff(page)).toEqual([]);
      expect(idsIn(output.stdout)).toEqual(ids);
    }
  },
);
