/** `tardi enrol`, over a real broker. */
import { expect, test, vi } from "vitest";
import { dialogue } from "../../support/command-line.ts";
import { bridgeRig } from "../../support/gateway/bridge-rig.ts";
import { fakeService } from "../../support/gateway/fake-service.ts";

test("waiting boards are listed first, and a decision names the key that it was about", async () => {
  const service = fakeService();
  await using rig = await bridgeRig(service);
  const { prints } = dialogue(`--url ${rig.reach.url}`);
  await prints("enrol", "Enrolment is off");
  const fan = { device: "fan", key: "1".repeat(64), standing: "accepted", sinceMs: 1e12, by: "ana" } as const;
  const pump = { device: "pump", key: "2".repeat(64), standing: "waiting", sinceMs: 1e12 } as const;
  service.enrolment = async () => ({ isDemanded: true, boards: [fan, pump] });
  service.decideEnrolment = vi.fn(async ({ standing }) => ({ ...pump, standing }));
  await prints("enrol", /\npump +2{16} +waiting .*\nfan +1{16} +accepted .*ana/);
  await prints("enrol accept pump", /^pump with the key 2{16} is accepted/);
  expect(service.decideEnrolment).toHaveBeenCalledExactlyOnceWith(
    { device: "pump", standing: "accepted" },
    expect.any(String),
  );
});
