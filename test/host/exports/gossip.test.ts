// @module-tag slow
/** tardigrade/gossip on real sockets, and a gateway in a group. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { openGossip } from "../../../host/exports/gossip.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { connectDevice } from "../../support/mqtt/mqtt-device.ts";
import { ended, MAIN, ROOT, run, running } from "../../support/processes.ts";
import { until } from "../../support/until.ts";

const token = "0123456789abcdef0123456789abcdef";

async function member(options: Omit<Parameters<typeof openGossip>[0], "token"> & { token?: string }) {
  const gossip = await openGossip({ token, ...options });
  onTestFinished(() => gossip.close());
  return gossip;
}

test("the example runs", async () => {
  const example = join(ROOT, "docs/examples/agreement/gossip.ts");
  expect(await run(process.execPath, ["--conditions=tardigrade-source", example])).toMatchObject({
    code: 0,
    stdout: "tractor: at the north gate\nattic has left\n",
  });
});

test("a member with another token stays outside, and is named", async () => {
  const errors: string[] = [];
  const inside = await member({ name: "inside", onError: ({ message }) => errors.push(message) });
  await member({ name: "outside", token: token.toUpperCase(), seeds: [inside.address] });
  await until("it is told", () => errors.length > 0);
  expect(errors).toEqual([
    expect.stringMatching(/from 127.0.0.1 were not sent with this gossip group's token/),
  ]);
  expect(inside.members().map(({ name }) => name)).toEqual(["inside"]);
});

test("wrong options and facts are refused with their remedy", async () => {
  const gossip = await member({ name: "a" });
  for (const [options, message] of [
    [{ token: "short" }, /openssl rand/],
    [{ name: "" }, /name must be a string of 1 to 128/],
    [{ seeds: ["barn"] }, /write it as/],
    [{ seed: [] }, /did you mean seeds/],
    [{ host: "0.0.0.0" }, /or set the option advertise/],
    [{ periodMs: 0.5 }, /periodMs must be a whole number/],
    [{ port: Number(gossip.address.split(":")[1]) }, /Another process listens/],
  ] as const)
    await expect(member({ name: "b", ...options })).rejects.toThrow(message);
  expect(() => gossip.set("k", "ä".repeat(65))).toThrow(/0 to 128 bytes/);
  expect(() => gossip.set("k", "v", Number.NaN)).toThrow(/atMs/);
  await gossip.close();
  expect(() => gossip.set("k", "v")).toThrow(/has left/);
  expect(() => loadConfig("gossip: {}", "tardigrade.yaml")).toThrow(/gossip needs a token/);
  expect(() => loadConfig(`gossip: { token: x${token}, host: 0.0.0.0 }`, "t.yaml")).toThrow(
    /gossip.advertise/,
  );
});

test("a gateway tells another site's node whom it hears, and `tardi gossip` shows both", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-gossip-"));
  const [mqtt = 0, http, udp] = await freePorts(3);
  const far = await member({ name: "farm/barn" });
  far.set("farm/pump", "farm/barn");
  writeFileSync(
    join(folder, "tardigrade.yaml"),
    `mqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\n` +
      `gossip: { token: "${token}", name: attic, port: ${udp}, seeds: ["${far.address}"] }\n`,
  );
  const gateway = await running(["gateway", "run", "--announce"], /ready/, folder);
  onTestFinished(async () => {
    gateway.kill("SIGKILL");
    await ended(gateway);
    rmSync(folder, { recursive: true });
  });
  const device = await connectDevice({ port: mqtt, site: "home", id: "fan" });
  await until("the far box knows", () => far.get("home/fan")?.value === "home/attic");
  await device.close();
  const { code, stdout } = await run(process.execPath, [MAIN, "gossip"], { cwd: folder });
  expect(code).toBe(0);
  expect(stdout).toMatch(/farm\/barn +127\S+ +alive\nhome\/attic +127\S+ +alive/);
  expect(stdout).toMatch(/farm\/pump +farm\/barn +\d+ s ago\nhome\/fan +home\/attic +\d+ s ago/);
  gateway.kill("SIGTERM");
  await until("it has left", () => far.members().some(({ state }) => state === "left"));
});
