/** Requests and status messages in simulated time. The test plays the upstream broker. */
import { expect, test } from "vitest";
import { Audit } from "../../../../../host/access/audit.ts";
import { OPERATIONS } from "../../../../../host/gateway/assembly/operation-table.ts";
import { nativeFormat } from "../../../../../host/gateway/services/forwarding/format.ts";
import type { ForwardingOptions } from "../../../../../host/gateway/services/forwarding/forwarding.ts";
import {
  type LiveOptions,
  UplinkLive,
} from "../../../../../host/gateway/services/forwarding/live/live-side.ts";
import type { LiveMessage } from "../../../../../host/io/seams.ts";
import { HEARTBEAT_MS, TICKET_MS } from "../../../../../protocols/uplink.ts";
import { GatewayWorld, SITE } from "../../../../support/gateway/gateway-world.ts";

const RUN = { device: "pump", name: "run", transaction: "t" };

async function started(role: LiveOptions["role"], alertsOf?: () => readonly object[]) {
  const world = new GatewayWorld();
  const audit = new Audit({ clock: world.clock, write: () => undefined });
  let [live, runs]: [UplinkLive | undefined, number] = [undefined, 0];
  const target = "mqtt://centre";
  const forwarder: ForwardingOptions = {
    target,
    link: () => ({
      publish: () => undefined,
      close: async () => undefined,
      onState: (listener) => world.clock.alarm(0, () => listener(true)),
    }),
    openLive: (host) => {
      const queries = Object.create(host.queries, { alerts: { value: alertsOf ?? host.queries.alerts } });
      live = new UplinkLive(Object.create(host, { queries: { value: queries } }), {
        table: OPERATIONS,
        target,
        role,
        audit,
        format: nativeFormat(SITE),
        batch: undefined,
        kinds: undefined,
      });
      return live;
    },
  };
  await world.open({ forwarder });
  (await world.device("pump", { commands: { run: () => ({ code: 0, result: ++runs }) } })).connect();
  const after = async (ms: number, outcome: Parameters<LiveMessage["done"]>[0] = "accepted") => {
    await world.clock.advance(ms);
    const bodies = [];
    for (let message = live?.next(); message !== undefined; message = live?.next()) {
      message.done(outcome);
      bodies.push(JSON.parse(new TextDecoder().decode(message.payload)));
    }
    return bodies;
  };
  const ask = async (verb: string, body: object | string) => {
    live?.received(
      `tardi/${SITE}/bridge/request/${verb}`,
      Buffer.from(typeof body === "string" ? body : JSON.stringify(body)),
    );
    return (await after(100)).find(({ status }) => status !== undefined);
  };
  await after(1000);
  return { world, audit, forwarder, ask, after, runs: () => runs };
}

test("an alert goes out again when it stops being an effect, so that head office tells people", async () => {
  const held = { id: "held", code: "OUTPUT_OVERRULED", severity: "warning", message: "", raisedMs: 0 };
  let alerts: object[] = [{ ...held, isEffect: true }];
  const { after } = await started("operator", () => alerts);
  await after(12_000);
  alerts = [held];
  expect(JSON.stringify(await after(12_000))).toContain("OUTPUT_OVERRULED");
});

test("a command runs only when it is confirmed, and once however often the broker delivers it", async () => {
  const { ask, runs, audit } = await started("operator");
  const { ticket, status } = await ask("command", RUN);
  await ask("command", RUN);
  expect([status, runs()]).toEqual(["error", 0]);
  expect(await ask("command", { ...RUN, ticket, caller: "ana" })).toMatchObject({
    status: "ok",
    transaction: "t",
  });
  expect(await ask("command", { ...RUN, ticket })).toBeUndefined();
  expect(runs()).toBe(1);
  expect(audit.last()).toMatchObject([
    {
      who: "uplink for ana (unverified)",
      from: "mqtt://centre",
      action: "command run",
      target: "pump",
      outcome: "ok",
    },
  ]);
});

test("a ticket for another kind of request does not run a command", async () => {
  const { ask, runs } = await started("operator");
  const { ticket } = await ask("release/add", { upload: "u", transaction: "t" });
  expect(ticket).toBeTypeOf("string");
  expect([(await ask("command", { ...RUN, ticket })).status, runs()]).toEqual(["error", 0]);
});

test("a command that the broker has held back does not run", async () => {
  const { ask, after, runs, audit } = await started("operator");
  const { ticket } = await ask("command", RUN);
  await after(TICKET_MS);
  expect((await ask("command", { ...RUN, ticket })).error.code).toBe("TIMED_OUT");
  expect([runs(), audit.last()[0]?.outcome]).toEqual([0, "TIMED_OUT"]);
});

test("a command does not run again after a crash", async () => {
  const { world, forwarder, ask, runs } = await started("operator");
  const { ticket } = await ask("command", RUN);
  await ask("command", { ...RUN, ticket });
  await world.crash("power", { forwarder });
  const again = await ask("command", { ...RUN, ticket });
  expect([again.error.code, again.ticket, runs()]).toEqual(["COMMAND_OUTCOME_UNKNOWN", undefined, 1]);
});

test("a viewer reads and is refused a change, and both are audited", async () => {
  const { ask, audit } = await started("viewer");
  for (let times = 0; times < 3; times += 1) expect((await ask("devices", {})).data).toHaveLength(1);
  expect((await ask("command", RUN)).error.code).toBe("FORBIDDEN");
  expect((await ask("release/part", { upload: "a", base64: "" })).error.code).toBe("FORBIDDEN");
  audit.flush();
  expect(audit.last().map(({ action, outcome, more = 0 }) => `${action} ${outcome} ${more}`)).toEqual([
    "read devices ok 2",
    "release/part FORBIDDEN 0",
    "command run FORBIDDEN 0",
    "read devices ok 0",
  ]);
});

test("requests are ignored unless the site has turned them on", async () => {
  expect(await (await started(undefined)).ask("devices", {})).toBeUndefined();
});

test.each([
  ["devices", "{", "REQUEST_INVALID"],
  ["devices", " ".repeat(20_000), "PAYLOAD_OVERSIZE"],
  ["nothing", {}, "REQUEST_UNKNOWN"],
  ["command", { device: { toString: 1 }, name: [] }, "REQUEST_INVALID"],
  ["wifi/change", { device: "pot", action: "try", base64: "" }, "FORBIDDEN"],
  ["command", { ...RUN, forwarded: { by: "admin", node: "a", untilMs: 1e15 } }, "FORBIDDEN"],
])("a bad request %# is refused and audited", async (verb, body, code) => {
  const { ask, audit } = await started("operator");
  expect([(await ask(verb, body)).error.code, audit.last()[0]?.outcome]).toEqual([code, code]);
});

test("the site reports its health regularly, and repeats a refused status until the broker allows it", async () => {
  const { world, after } = await started("viewer");
  expect(await after(HEARTBEAT_MS / 2)).toEqual([]);
  expect(await after(HEARTBEAT_MS / 2)).toContainEqual(
    expect.objectContaining({ type: "site", requests: "viewer", devices: 1 }),
  );
  (await world.device("valve")).connect();
  await after(100, { refused: "not authorized" });
  expect(world.gateway.errorMonitor.isRaised("forward live")).toBe(true);
  expect(await after(61_000)).toContainEqual(expect.objectContaining({ type: "status", device: "valve" }));
  expect(world.gateway.errorMonitor.isRaised("forward live")).toBe(false);
});

test("a deeply nested request is refused, and brackets in a text are no nesting", async () => {
  const { ask } = await started("viewer");
  const nested = `${"[".repeat(8000)}${"]".repeat(8000)}`;
  expect(await ask("health", `{"transaction":${nested}}`)).toMatchObject({
    error: { code: "REQUEST_INVALID" },
  });
  expect(await ask("health", { transaction: `"${nested.slice(0, 100)}` })).toMatchObject({ status: "ok" });
});
