/** Clients that ask a site again while its gateways come and go. */
import { expect, test, vi } from "vitest";
import { askUntilDecided } from "../../../host/client/apply-client.ts";
import type { BridgeClient } from "../../../host/client/bridge-client.ts";
import { askEach } from "../../../host/simulation/workloads/demo/ask-each.ts";
import { TardigradeError } from "../../../protocols/error.ts";

const failingOnce = () => vi.fn().mockRejectedValueOnce(new TardigradeError("GATEWAY_UNREACHABLE", "away"));

test("a change for a group is repeated with the same id, but not after a refusal", async () => {
  const request = failingOnce().mockRejectedValueOnce(new TardigradeError("FORBIDDEN", "no role"));
  const asking = askUntilDecided({ request } as object as BridgeClient, "wet", {
    id: "7",
    desired: { a: 1 },
  });
  await expect(asking).rejects.toThrow("no role");
  expect(request.mock.calls.map(([, { id }]) => id)).toEqual(["7", "7"]);
});

test("the demo asks again only the device that did not answer", async () => {
  const request = failingOnce().mockResolvedValue({});
  expect(await askEach({ request } as object as BridgeClient, ["a", "b"], { verb: "device" })).toBe(true);
  expect(request.mock.calls.map(([, { device }]) => device)).toEqual(["a", "b", "a"]);
});
