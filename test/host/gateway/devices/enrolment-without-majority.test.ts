/** A node that cannot reach the site's store still admits the boards that the site has accepted. */
import { expect, test } from "vitest";
import { FolderStore } from "../../../../host/cluster/records/folder-store.ts";
import type { Store } from "../../../../host/cluster/records/store.ts";
import { Registry } from "../../../../host/gateway/devices/enrolment/registry.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";

test.each(["hangs", "fails"])(
  "also after a restart, when the store %s; never a revoked or unknown board",
  async (how) => {
    const [clock, random] = [new SimulatedClock(), seededRandom(1)];
    const settled = async <T>(promise: Promise<T>): Promise<T | "no answer"> => {
      const outcome = promise.catch(() => "no answer" as const);
      await clock.advance(5_000);
      return Promise.race([outcome, clock.settle().then(() => "no answer" as const)]);
    };
    const open = async () =>
      (await settled(
        FolderStore.open({ disk: new SimulatedDisk({ random }), clock, random, folder: "s" }),
      )) as Store;
    const [site, copy] = [await open(), await open()];
    const before = new Registry(site, { clock, random, copy });
    const proofOf = (key: string) => ({ key, codeDigest: "" });
    for (const device of ["aa", "bb"]) {
      await settled(before.admit(device, proofOf(device)));
      await settled(before.decide({ device, standing: "accepted" }, "ann"));
    }
    await settled(before.decide({ device: "bb", standing: "revoked" }, "ann"));
    await settled(before.list());

    const away = () =>
      how === "hangs" ? new Promise<never>(() => undefined) : Promise.reject(new Error("No majority."));
    const after = new Registry({ get: away, range: away, swap: away }, { clock, random, copy });
    expect(await settled(after.admit("aa", proofOf("aa")))).toMatchObject({
      device: "aa",
      standing: "accepted",
    });
    expect(await settled(after.admit("bb", proofOf("bb")))).toBe("no answer");
    expect(await settled(after.admit("cc", proofOf("cc")))).toBe("no answer");
  },
);
