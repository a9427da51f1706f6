/** A site has one list of alerts, and sends each alert once, whichever node dies. */
import { expect, test } from "vitest";
import type { Clock } from "../../../../host/io/seams.ts";
import type { SiteStore } from "../../../../host/model/alerts/settings.ts";
import { BOARDS, NODES } from "../../../../host/simulation/workloads/drill/drill-site.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { ModelledDevices } from "../../../support/gateway/modelled-devices.ts";
import { IS_HUNT, seedsByTier } from "../../../support/tier.ts";
import { siteOf } from "./drill-rig.ts";

const SEEDS = seedsByTier({ short: 1, hunt: 15 });

/** The store carries out each request, but some of them time out all the same. */
function losingAnswers(store: SiteStore, clock: Clock, isLost: () => boolean): SiteStore {
  const deliver = async <T>(answer: T): Promise<T> => {
    if (!isLost()) return answer;
    await new Promise<void>((resolve) => clock.alarm(5000, resolve));
    throw new TardigradeError("TIMED_OUT", "No answer.");
  };
  return {
    get: (...request) => store.get(...request).then(deliver),
    list: (...request) => store.list(...request).then(deliver),
    put: (...request) => store.put(...request).then(deliver),
    compareAndSet: (...request) => store.compareAndSet(...request).then(deliver),
    delete: (...request) => store.delete(...request).then(deliver),
    watch: (...request) => store.watch(...request),
  };
}

test.runIf(IS_HUNT).each(SEEDS)("senders die and answers get lost, seed %i", async (seed) => {
  let isLossy = false;
  let isDying = false;
  let deaths = 0;
  const { world, site, got } = await siteOf(seed, {
    alerts: ({ process }, { store }) => ({
      store: losingAnswers(store, process.clock, (): boolean => isLossy && site.random.chance(0.1)),
    }),
    onSending: (node) => {
      if (isDying || site.random.chance(0.5)) return;
      isDying = true;
      world.after(200 * site.random.unit(), async () => {
        deaths += 1;
        site.inject("power cut", { at: node, for: "15s" });
        await world.until(() => node.isRunning);
        isDying = false;
      });
    },
  });
  isLossy = true;
  const boards = BOARDS.slice(0, 3);
  for (const isOn of [false, true])
    for (const id of boards) {
      site.boards[id].setPower(isOn);
      await world.pass(isOn ? "1m" : "5m");
    }
  await world.pass("1m");
  const once = [...new Map(got.map((one) => [one.id, `${one.status} ${one.alert.id}`])).values()];
  expect(once).toEqual(
    ["firing", "resolved"].flatMap((status) => boards.map((id) => `${status} silent ${id}`)),
  );
  expect(got.length - once.length).toBeLessThanOrEqual(deaths);
  const [first, ...others] = site.gateways.map((one) =>
    one.alerts().filter(({ code }) => code === "DEVICE_SILENT"),
  );
  expect(others).toEqual([first, first]);
});

test("a leak is sent once whichever node stores it, outlasts its owner, and ends at the next", async () => {
  const sources = new Map<string | undefined, ModelledDevices>(
    NODES.map((name) => [name, new ModelledDevices()]),
  );
  const { world, site, got } = await siteOf(1, {
    gateway: ({ name }, real) => ({
      sources: [...(real.sources ?? []), sources.get(name) as ModelledDevices],
    }),
  });
  const owner = () => site.ownerOf("radio-field")?.name;
  const report = (name: string | undefined, wet: boolean): void =>
    sources
      .get(name)
      ?.port("radio-field", { states: [{ name: "wet", kind: "state", class: "moisture" }] })
      .report({ wet });
  const leaks = () => got.filter(({ alert }) => alert.code === "WATER_LEAK").map(({ status }) => status);
  const first = owner();
  report(
    NODES.find((name) => name !== first),
    true,
  );
  await world.pass(3000);
  expect(leaks()).toEqual(["firing"]);
  site.inject("power cut", { at: first });
  await world.pass("3m");
  expect(leaks()).toEqual(["firing"]);
  report(owner(), false);
  await world.pass("2m");
  expect(leaks()).toEqual(["firing", "resolved"]);
});
