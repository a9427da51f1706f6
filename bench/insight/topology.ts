/** From opening the page's view Insight until ten thousand devices are painted, the answer's way included. */
import { apiRig } from "../../test/support/gateway/api-rig.ts";
import build from "../../test/support/global-setup.ts";
import { largeTopology } from "../../test/support/large-topology.ts";
import { launchBrowser } from "../../test/support/page/browser.ts";
import { interleave, median, type SuiteOptions, spread } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

const DEVICES = 10_000;

export async function topologyRow({ rounds }: SuiteOptions): Promise<BenchRow> {
  await build();
  await using rig = await apiRig();
  await using browser = await launchBrowser();
  Object.assign(rig.service, { topology: () => largeTopology(DEVICES) });
  const drawn = async (): Promise<number> => {
    await using page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${rig.api.port}/#/errors`);
    await page.locator("h1").waitFor();
    return await page.evaluate(`(async () => {
      const [began, frame] = [performance.now(), () => new Promise(requestAnimationFrame)];
      location.hash = "#/insight";
      while (!document.querySelector(".topology")) await frame();
      await frame();
      await frame();
      return performance.now() - began;
    })()`);
  };
  const times = (await interleave(rounds, { drawn })).get("drawn") ?? [];
  return benchRow({
    ...{ claim: `topology of ${DEVICES} devices, drawn`, unit: "ms", better: "less", goal: 1, checksum: "" },
    ...{
      ours: median(times),
      peer: { name: "bound", version: "", value: 1000 },
      note: `rounds ${spread(times)}`,
    },
  });
}
