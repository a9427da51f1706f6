/** Starts groups of the fixture's app, and watches their pumps. */
import { join } from "node:path";
import { VirtualSlots } from "../../../boards/simulators/virtual/slots.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { buildForTest } from "../../../boards/toolchain/test-build.ts";
import {
  Button,
  type GroupStartOptions,
  type GroupTest,
  Jumpers,
  type Part,
  Relay,
  Rs485,
} from "../../../host/exports/testing.ts";
import { type Firmware, firmwareOf, firmwareOn } from "../../../host/simulation/tools/firmware/firmware.ts";
import { DEVICE } from "../../../host/simulation/tools/firmware/target.ts";
import { virtualTarget } from "../../../host/simulation/tools/firmware/virtual-target.ts";
import { KEY } from "../updates/releases.ts";

export type Pumps = GroupTest<{ readonly pump: Relay; readonly line: Rs485 }>;

const APP = join(import.meta.dirname, "../../fixtures/apps/group/app.ts");
/** The pins that choose the app's variants. */
const STRAPS = { five: 10, otherName: 11, enablePin: 12, servesAlone: 13, client: 14, slow: 15 } as const;
/** With "noResistor", the transceiver's input has no pull-up. */
export type Strap = keyof typeof STRAPS | "noResistor";

/** `edit` changes the app's WebAssembly. A board gets the `straps` that the list has when it is made. */
export async function buildGroup(edit = (wasm: Uint8Array<ArrayBuffer>) => wasm) {
  const built = await buildForTest(APP);
  return starterOf(await firmwareOf({ ...built, watched: edit(built.watched) }, APP));
}

/** Its boards take updates. `update` sends one the same app as a new release, and returns how that has ended. */
export async function buildUpdatableGroup() {
  // A draft is too large for an update.
  const built = await buildApp({ path: APP, board: "virtual" });
  const open = await virtualTarget(built);
  const withSlots: typeof open = (seat) =>
    open({ ...seat, ...{ slots: new VirtualSlots({ key: KEY.publicKey }) } });
  let sequence = 0;
  const update = async ({ gateway }: Pumps["members"][number], force: boolean) => {
    sequence += 1;
    const options = { key: KEY, sequence, boards: ["virtual"], settleMs: 2000 } as const;
    const prepared = await prepareUpdate(await makeRelease(built, options), "virtual");
    return { ended: gateway.service.updateDevice(DEVICE, prepared, { force }) };
  };
  return { start: starterOf(firmwareOn(built, APP, withSlots)), update };
}

function starterOf(app: Firmware<unknown>) {
  return (
    straps: readonly Strap[] = [],
    options: Omit<GroupStartOptions<never>, "parts"> = {},
  ): Promise<Pumps> =>
    app.startGroup({ ...options, size: straps.includes("five") ? 5 : 3, parts: () => partsOf(straps) });
}

function partsOf(straps: readonly Strap[]): Pumps["members"][number]["parts"] & Record<string, Part> {
  return {
    ...Object.fromEntries(
      straps.flatMap((name) =>
        name === "noResistor" ? [] : [[name, new Button({ pin: STRAPS[name], isPressed: true })]],
      ),
    ),
    number: new Jumpers({ first: 2, second: 3, third: 6 }),
    line: new Rs485({
      tx: 8,
      rx: 9,
      baud: 19_200,
      pullUp: !straps.includes("noResistor"),
      ...(straps.includes("enablePin") ? { enable: 22 } : {}),
    }),
    pump: new Relay({ pin: 7 }),
  };
}

/** Returns the numbers of the boards whose pump runs. */
export function running(group: Pumps): number[] {
  return group.members.filter(({ parts }) => parts.pump.isOn).map(({ number }) => number);
}

export function roles(group: Pumps): unknown[] {
  return group.members.map(({ gateway }) => gateway.shadow().reported.pumps);
}

/** Waits until a pump runs and all boards have their vote. */
export async function settled(group: Pumps): Promise<Pumps> {
  await group.clock.until(() => running(group).length > 0, "20s");
  await group.clock.advance("1s");
  await group.clock.until(() => !roles(group).includes("joining"), "20s");
  return group;
}
