/**
 * Ways in which a site loses, repeats or holds up readings. Simulated sites must find each when it is put in.
 */
import { join } from "node:path";
import { buildApp, buildSystem } from "../../../boards/toolchain/build.ts";
import { SITE_FAULTS } from "../../../host/simulation/workloads/delivery/types.ts";
import { loaderWith, type PlantedBug, planted } from "../../host/simulation/workloads/planted-hunt.ts";
import { ROOT } from "../processes.ts";

export const LINKED_SITE = {
  forMs: 60_000,
  gateways: 3,
  boards: 2,
  meters: 3,
  copies: true,
  ownBrokers: true,
};

const edit = (file: string, from: string, to: string) => ({ file: `host/${file}.ts`, from, to });
const PLAIN = "gateway/devices/plain/plain-source";
const DEVICES = "gateway/devices/plain/plain-devices";
const STORING = "gateway/data/storing/storing";

export const PLANTED_SITE: readonly PlantedBug[] = [
  {
    name: "only the owner stores, and a message that has no owner is acknowledged all the same",
    edits: [edit(DEVICES, '(storeAt === undefined ? isOwn : storeAt === "here")', "this.#host.serves(id)")],
  },
  {
    name: "a third-party device's boot is the last one in the local log plus one",
    edits: [
      edit(
        "gateway/devices/links/proxies",
        "nextAdapterBoot(highest, { slot: slot(), wallMs: clock.wallMs(), random })",
        "highest + 1",
      ),
    ],
  },
  {
    name: "a node without a lease does not serve the boards that are connected to it",
    edits: [
      edit(STORING, "if (!this.#standsIn(device, delivery, isGreeting)) return false;", "return false;"),
    ],
  },
  {
    name: "a node with a full disk keeps its devices",
    edits: [
      edit(STORING, "if (!this.#disk.isFull || unchangedMs < FULL_MS || !hasOther) return;", "return;"),
    ],
  },
  {
    name: "a message that cannot be stored is acknowledged",
    edits: [edit("broker/client", "answer.write = this.#shed;", "")],
  },
  {
    name: "a removed node stops before the others have its log",
    edits: [
      edit(
        "gateway/assembly/gateway",
        "const lackedBytes = uncopiedBytes + secondBytes;",
        "const lackedBytes = 0;",
      ),
    ],
  },
  {
    name: "a node that starts acknowledges before it listens",
    edits: [edit(PLAIN, "if (bytesMax === 0) return;", 'if (this.#life === "starting") return;')],
  },
  {
    name: "a stuck connection between two brokers is never given up",
    edits: [
      edit("broker/mesh/wire", "if (this.#silentTicks > SILENT_TICKS_MAX) this.close();", ""),
      edit("broker/mesh/sender", "return this.#silentTicks >= AWAY_TICKS;", "return false;"),
    ],
  },
  {
    name: "a restored node forwards its whole log again",
    edits: [edit("gateway/services/forwarding/forwarding", "(await followsSite(options, host))", "false")],
  },
];

/** Returns the first seed that finds the bug and what it violates, or undefined. */
export async function huntInSites(bug: PlantedBug, seedsMax: number): Promise<string | undefined> {
  const app = await buildApp({
    path: join(ROOT, "test/fixtures/apps/sdk-examples/greenhouse/app.ts"),
    board: "virtual",
  });
  const system = await WebAssembly.compile((await buildSystem()).wasm);
  const { capabilities } = app;
  const image = {
    app: await WebAssembly.compile(app.wasm),
    name: "greenhouse",
    version: "1.0.0",
    capabilities,
  };
  using loader = loaderWith(planted(bug), /^file:(?!.*node_modules)/);
  const { runSiteWorld } = (await loader.load(
    "host/simulation/workloads/delivery/site-world.ts",
  )) as typeof import("../../../host/simulation/workloads/delivery/site-world.ts");
  for (let seed = 1; seed <= seedsMax; seed += 1) {
    const { violation } = await runSiteWorld({ ...LINKED_SITE, seed, faults: SITE_FAULTS, system, image });
    if (violation !== undefined) return `seed ${seed}: ${violation.what}`;
  }
  return undefined;
}
