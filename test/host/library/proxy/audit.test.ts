// @module-tag slow
/** The proxy's entries in the audit log that it shares with a gateway. */
import { mkdirSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { auditFiles } from "../../../../host/io/audit/chain.ts";
import { checkAudit } from "../../../../host/io/audit/check.ts";
import { AuditLog, appendAudit } from "../../../../host/io/audit/log.ts";
import { searchAudit } from "../../../../host/io/audit/search.ts";
import { systemClock } from "../../../../host/io/clock.ts";
import { silentLogger } from "../../../../host/observe/logger.ts";
import { openProxyAudit } from "../../../../host/server/proxy/proxy-audit.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { somePeople } from "../../../support/gateway/access.ts";
import { ask, placeWith, proxyAt, service } from "../../../support/proxy-rig.ts";

const ENTRY = { who: "ana", via: "proxy", action: "POST /", target: "it", outcome: "ok" } as const;

test("changes and refused credentials are listed without their secrets, also from two proxies", async () => {
  const it = await service(
    ({ method }, response) => void response.writeHead(method === "DELETE" ? 409 : 200).end(),
  );
  const place = placeWith({
    audit: true,
    services: [{ name: "it", urls: [it.url] }],
    routes: [{ service: "it" }],
  });
  const { access, tokens } = await somePeople();
  writeFileSync(join(place.data, "access.json"), JSON.stringify(access));
  const [one, two] = [await proxyAt(place), await proxyAt(place)];
  const as = (token: string, method = "GET") => ({ method, headers: { authorization: `Bearer ${token}` } });
  await ask(one, "/read", as(tokens.viewer));
  await ask(one, "/read");
  await ask(one, "/valve?pin=1234", { ...as(tokens.admin, "POST"), body: "secret" });
  await ask(two, "/valve", as(tokens.admin, "DELETE"));
  await ask(two, "/valve", as(tokens.viewer, "PUT"));
  for (const _ of [1, 2, 3]) await ask(one, "/read", as("wrong"));
  await Promise.all([one.close(), two.close()]);
  const entries = (await searchAudit(place.data, { via: "proxy" })).filter(
    ({ outcome }) => outcome !== "asked",
  );
  expect(entries.map(({ timeMs: _time, ...rest }) => Object.values(rest).join(" ")).sort()).toEqual([
    "admin-token 127.0.0.1 proxy DELETE /valve it 409",
    "admin-token 127.0.0.1 proxy POST /valve it ok",
    "somebody at 127.0.0.1 127.0.0.1 proxy GET /read it 401 UNAUTHORIZED",
    "somebody at 127.0.0.1 127.0.0.1 proxy GET /read it 401 UNAUTHORIZED 2",
    "viewer-token 127.0.0.1 proxy PUT /valve it 403 FORBIDDEN",
  ]);
  expect(checkAudit(place.data).problems).toEqual([]);
});

test("entries wait while the log cannot be written, and those beyond the limit are counted", async () => {
  const { data } = placeWith({});
  const clock = new SimulatedClock();
  const failed = Promise.withResolvers<void>();
  const { audit, close } = openProxyAudit(data, {
    clock,
    logger: { ...silentLogger, error: () => failed.resolve() },
  });
  mkdirSync(join(data, "audit.log"));
  for (let count = 0; count < 20_003; count += 1) audit.add(ENTRY);
  await clock.advance(1000);
  await failed.promise;
  rmdirSync(join(data, "audit.log"));
  await close();
  expect(await searchAudit(data, { limit: 1 })).toMatchObject([{ action: "not written down", more: 3 }]);
  expect(checkAudit(data)).toMatchObject({ entries: 20_001, problems: [] });
});

test("a full file is closed beside an idle gateway, and both chains go on", async () => {
  const { data: folder } = placeWith({});
  const log = new AuditLog({
    folder,
    clock: systemClock(),
    logger: silentLogger,
    keepMs: 1e9,
    bytesMax: 1e9,
  });
  const entry = { ...ENTRY, timeMs: Date.now() };
  log.write(entry);
  await appendAudit(folder, ...Array.from({ length: 90 }, () => ({ ...entry, args: "x".repeat(100_000) })));
  for (const _ of [1, 2]) await appendAudit(folder, entry);
  log.write(entry);
  await log.close();
  expect(auditFiles(folder)).toEqual([expect.stringMatching(/\.0\.log$/), "audit.log"]);
  expect(checkAudit(folder)).toMatchObject({ entries: 94, problems: [] });
});
