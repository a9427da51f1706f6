/** Boards with one tag go to sleep. A setting and a command wait for each of them, until they all wake up. */
import type { DeviceSummary } from "../../host/model/service/devices.ts";
import { deviceTopic } from "../../protocols/topic.ts";
import type { DeviceModel } from "../../test/support/gateway/device-model.ts";
import { ADMIN } from "../requests/customer-site.ts";
import { SITE } from "../support/gateway-process.ts";
import { until } from "../support/until.ts";
import { ABILITIES, countIn, type TimedSite } from "./timed-site.ts";
import { type Note, requireCount, type Timings } from "./timings.ts";

const TAG = "tanks";
const SLEEP_MS = 3_600_000;

type Tanks = ReadonlyMap<string, DeviceModel>;
type Listed = readonly Pick<DeviceSummary, "waiting">[];

export async function timeSleepers(timed: TimedSite, count: number, timings: Timings): Promise<void> {
  const { site } = timed;
  const note = timings.of(count, "sleeping boards");
  const tanks = await addTanks(timed, count);
  await fallAsleep(timed, tanks);
  const bridge = await timed.bridge();
  note(
    "a setting for a tag, HTTP",
    await timed.workMs(async () =>
      requireAnswers(
        await site.ask(`/api/tags/${TAG}/shadow`, ADMIN, "PATCH", { desired: { step: 1 } }),
        count,
      ),
    ),
  );
  note(
    "a setting for a tag, MQTT",
    await timed.workMs(async () =>
      requireAnswers(
        JSON.stringify(await bridge.request("shadow/set", { tag: TAG, desired: { step: 2 } })),
        count,
      ),
    ),
  );

  const command = { name: "calibrate", timeoutMs: SLEEP_MS };
  const answered = site
    .ask(`/api/tags/${TAG}/commands`, ADMIN, "POST", command)
    .then((text) => requireAnswers(text, count));
  const deliver = async (): Promise<void> => {
    wake(tanks);
    await answered;
    await until("each tank has its setting", () =>
      tanks.values().every(({ desired }) => desired?.entries[0]?.value === 2),
    );
  };
  await Promise.all([
    answered,
    timeLists(timed, count, note).then(async () =>
      note("a wake-up that delivers a setting and a command, MQTT", await timed.workMs(deliver)),
    ),
  ]);

  await fallAsleep(timed, tanks);
  const [cpuMs] = await Promise.all([
    timed.commandMs(["command", `tag:${TAG}`, command.name, "--timeout", "1h", "--json"], ({ stdout }) =>
      requireAnswers(stdout, count),
    ),
    untilCommandsWait(timed, count).then(() => wake(tanks)),
  ]);
  note("a command for a tag until all have woken, tardi command", cpuMs);
}

async function timeLists(timed: TimedSite, count: number, note: Note): Promise<void> {
  await untilCommandsWait(timed, count);
  const bridge = await timed.bridge();
  const check = (devices: Listed): void => requireCount("commands", waitingIn(devices), count);
  note("what waits for a tag, HTTP", await timed.requestMs(async () => check(await listTanks(timed))));
  note(
    "what waits in the site, MQTT",
    await timed.requestMs(async () => check(await bridge.request("devices"))),
  );
  note(
    "what waits in the site, tardi devices",
    await timed.commandMs(["devices"], ({ stdout }) =>
      requireCount("sleepers", countIn(stdout, /asleep.*command/), count),
    ),
  );
}

async function addTanks({ site }: TimedSite, count: number): Promise<Tanks> {
  const tanks = new Map<string, DeviceModel>();
  for (let at = 0; at < count; at += 1) tanks.set(`tank-${at}`, await site.addBoard(`tank-${at}`, ABILITIES));
  await until("the tanks are connected", () => tanks.values().every(({ open }) => open));
  await Promise.all(
    tanks.keys().map((id) => site.ask(`/api/devices/${id}`, ADMIN, "PATCH", { tags: [TAG] })),
  );
  return tanks;
}

/** A board that says "offline" stands for one that has closed its connection. */
async function fallAsleep({ site }: TimedSite, tanks: Tanks): Promise<void> {
  await Promise.all(
    tanks.entries().map(async ([id, board]) => {
      const request = board.askToSleep(SLEEP_MS);
      await until(`${id} may sleep`, () =>
        board.received.some((one) => one.kind === "sleep" && one.request === request),
      );
      board.disconnect();
      await site.clientOf(id)?.publishAsync(deviceTopic(SITE, id, "availability"), "offline", { qos: 1 });
    }),
  );
}

function wake(tanks: Tanks): void {
  for (const board of tanks.values()) {
    board.onDesired = () => board.report();
    board.warmReset();
    board.connect();
  }
}

function untilCommandsWait(timed: TimedSite, count: number): Promise<void> {
  return timed.until(
    "a command waits for each tank",
    async () => waitingIn(await listTanks(timed)) === count,
  );
}

async function listTanks(timed: TimedSite): Promise<Listed> {
  return (await timed.get<{ devices: Listed }>(`/api/devices?tag=${TAG}`)).devices;
}

function waitingIn(devices: Listed): number {
  return devices.filter(({ waiting }) => waiting?.commands).length;
}

function requireAnswers(json: string, count: number): void {
  requireCount("answers", json.match(/"outcome": ?"ok"/g)?.length, count);
}
