/** A scripted board whose app can be exchanged. Like firmware, it takes any desired value that has the right type. */
import { APP_DATA } from "../../../protocols/app-data.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import { alertRig } from "./alert-rig.ts";
import { SITE } from "./gateway-world.ts";

export interface ScriptedApp {
  /** Each setting has its value at the start, and its unit. */
  readonly settings: Readonly<Record<string, readonly [value: Value, unit?: string]>>;
  /** The settings did not come from flash. */
  readonly hasDefaults?: boolean;
  /** A text that it refuses for any setting. */
  readonly refuses?: string;
  /** The unit of its metric "level". */
  readonly levelUnit?: string;
}

function refusalOf(name: string, refused: string, kept: string): Uint8Array {
  const items = Object.entries({ S: name, w: "no", v: refused, k: kept });
  const text = items.map(([letter, one]) => letter + String.fromCharCode(one.length) + one).join("");
  return Uint8Array.of(APP_DATA.refusal, ...new TextEncoder().encode(text));
}

export async function versionedBoard(first: ScriptedApp, ...options: Parameters<typeof alertRig>) {
  const rig = await alertRig(...options);
  const { world } = rig;
  let app = first;
  let values: Record<string, Value> = {};
  let version = 0;
  /** What the hello says beside the usual fields. */
  const identity: { chipId: bigint; stopped?: number; version?: string } = { chipId: 1n };
  const link = { isDeaf: false, losesReports: 0 };
  /** Each desired value that has reached an app, as in "start 250 cm". */
  const got: string[] = [];
  const model = await world.device("pit", {
    send: (bytes) => {
      const decoded = decodeMessage(bytes);
      const message = decoded.ok ? decoded.message : undefined;
      const metrics = [{ name: "level", unit: app.levelUnit ?? "cm" }];
      const sent = message?.kind === "hello" ? encodeMessage({ ...message, ...identity, metrics }) : bytes;
      world.devices.get("pit")?.client.publish(`tardi/${SITE}/pit/up`, sent, { qos: 1 });
    },
  });
  const report = (): void => {
    if (link.losesReports-- > 0) return;
    const items = Object.values(app.settings).flatMap(([, unit = ""], at) => [
      ...[16 * at + 1, 0],
      ...[16 * at + 4, unit.length, ...new TextEncoder().encode(unit)],
    ]);
    model.raw({
      kind: "shadow",
      role: 1,
      version,
      entries: Object.entries(values).map(([key, value]) => ({ key, value })),
      descriptions: Uint8Array.from(items),
      facts: new Uint8Array(Uint32Array.of(app.hasDefaults ? 0 : 0xffff, 0, 0).buffer),
      ...model.stamped(),
    });
  };
  model.onDesired = (desired) => {
    if (link.isDeaf) return;
    version = desired.version;
    for (const { key, value } of desired.entries) {
      got.push([key, value, app.settings[key]?.[1] ?? []].flat().join(" "));
      if (value === app.refuses)
        model.raw({ kind: "appData", bytes: refusalOf(key, value, String(values[key])) });
      else if (typeof values[key] === typeof value) values[key] = value;
    }
    report();
  };
  const greet = async (): Promise<void> => {
    await rig.pass(100);
    report();
    await rig.pass(15_000);
  };
  /** Restarts the board with this app. */
  const run = (next: ScriptedApp, restart = (): void => model.warmReset()): Promise<void> => {
    app = next;
    values = Object.fromEntries(Object.entries(app.settings).map(([name, [value]]) => [name, value]));
    version = 0;
    got.length = 0;
    link.isDeaf = false;
    model.disconnect();
    restart();
    model.connect();
    return greet();
  };
  await run(first, () => undefined);
  return {
    ...rig,
    model,
    identity,
    link,
    got,
    run,
    /** Like run(), but the board first stops its app and reports that, as firmware does for an update or a rollback. */
    update: async (next: ScriptedApp): Promise<void> => {
      version = 0;
      link.isDeaf = true;
      report();
      await rig.pass(100);
      await run(next);
    },
    values: () => values,
    set: (desired: Record<string, Value>, options = {}) =>
      world.settle(world.gateway.setDesired("pit", desired, options)).then(() => rig.pass(1000)),
    restartGateway: () => rig.powerCut().then(greet),
    problems: () =>
      rig.open().flatMap(({ code, message }) => (code === "DEVICE_SILENT" ? [] : `${code} ${message}`)),
  };
}
