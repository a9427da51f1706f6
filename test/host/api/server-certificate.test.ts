/** A server's certificate is renewed while it runs, and raises alerts. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import type { Config } from "../../../host/config/load.ts";
import { createIdentity } from "../../../host/io/tls/identity.ts";
import { checkCertificates, openCertificates } from "../../../host/server/authority/certificates.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { folderWith } from "../../support/folder-with.ts";
import { quietLogger as logger } from "../../support/quiet.ts";
import { standIn } from "../../support/stand-in.ts";

const DAY_MS = 86_400_000;

function site(days: number) {
  const clock = new SimulatedClock({ wallMs: Date.UTC(2040, 0, 1) });
  const data = folderWith();
  const tls = { cert: join(data, "cert"), key: join(data, "key") };
  const issue = (forDays: number, ...files: ("cert" | "key")[]) => {
    const identity = createIdentity("a", Date.UTC(2040, 0, 1) + forDays * DAY_MS);
    for (const file of files) writeFileSync(tls[file], `${"\n".repeat(Math.abs(forDays))}${identity[file]}`);
  };
  issue(days, "cert", "key");
  return {
    clock,
    issue,
    config: standIn<Config>({
      data,
      http: { tls: { ...tls, clientCertificates: "required" } },
      mqtt: { mode: "external", tls },
    }),
  };
}

test("renewed files are loaded within ten seconds, and files that do not fit raise an alert after a minute", () => {
  const { clock, issue, config } = site(2);
  const certificates = openCertificates(config, { clock, logger });
  const alerts = new Map<string, string>();
  const raise = vi.fn((id: string, { code }: { code: string }) => alerts.set(id, code));
  const onRenewed = vi.fn();
  certificates.notify(standIn({ raise, clear: (id: string) => alerts.delete(id) }));
  certificates.http?.onRenewed?.(onRenewed);
  const after = (ms: number) => {
    clock.advanceSync(ms);
    return [onRenewed.mock.calls.length, ...alerts.keys()];
  };
  expect([certificates.mqtt, certificates.http?.clientCertificateRequired, [...alerts.values()]]).toEqual([
    undefined,
    true,
    ["CERTIFICATE_EXPIRING"],
  ]);
  issue(300, "cert");
  expect([after(69_999), after(1)]).toEqual([
    [0, "certificate http"],
    [0, "certificate http", "renewal http"],
  ]);
  issue(400, "cert", "key");
  expect([after(10_000), after(20_000), raise.mock.calls.length, certificates.ends()]).toEqual([
    [1],
    [1],
    2,
    { http: Date.UTC(2040, 0, 1) + 400 * DAY_MS },
  ]);
  const late = vi.fn();
  certificates.http?.onRenewed?.(late);
  certificates.close();
  expect([late.mock.calls.length, clock.pendingAlarms]).toEqual([1, 0]);
});

test.each([
  [400, "ok"],
  [2, "warning"],
  [-1, "failed"],
])("the doctor finds a certificate with %d days left %s", (days, state) => {
  const { clock, config } = site(days);
  expect(checkCertificates(config, clock.wallMs())[0]).toMatchObject({ server: "http", state });
});

test("a key that does not fit fails the check and the start", () => {
  const { clock, issue, config } = site(400);
  issue(1, "key");
  expect(checkCertificates(config, clock.wallMs())).toMatchObject([{ state: "failed" }]);
  expect(() => openCertificates(config, { clock, logger })).toThrow(/^http.tls: /);
});
