// @module-tag hunt
// @module-tag release
/** Readings by HTTP in a site of real processes. */
import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../../host/io/free-ports.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { SiteNode } from "../../support/site/site-node.ts";

const root = scratchFolder();
const PATIENCE = { timeout: 120_000, interval: 250 };

test("what a node has answered is on the other node when it is killed", { timeout: 600_000 }, async () => {
  const ports = await freePorts(7);
  const first = new SiteNode(root, "first", ports.slice(0, 3));
  const second = new SiteNode(root, "second", ports.slice(3, 6));
  onTestFinished(async () => void (await Promise.all([first.stop("SIGKILL"), second.stop("SIGKILL")])));
  const listener = `{ port: ${ports[6]}, protocol: http, tls: false, allow: [shared] }`;
  for (const node of [first, second]) {
    node.configure();
    const text = readFileSync(node.file, "utf8").replace('metric: "{1}"', '$&, state: "{1}"');
    writeFileSync(node.file, node === first ? text : text.replace("mqtt: {", `$& listeners: [${listener}],`));
  }
  await first.start();
  const { invitation } = JSON.parse((await first.cluster("invite", "--json")).stdout);
  expect(await second.cluster("join", invitation, "--no-run")).toMatchObject({ code: 0 });
  await second.start();
  const send = async (device: string, values: string) =>
    (
      await fetch(
        `http://127.0.0.1:${ports[6]}/publish/meter/${device}?u=fleet&p=fleet-password-123&${values}`,
      )
    ).status;
  await expect.poll(() => send("probe", "n=0"), PATIENCE).toBeLessThan(500);
  await expect.poll(() => first.stored("probe"), PATIENCE).toContain(0);
  const isAlone = ({ code, state }: Record<string, string>) => code === "ONE_COPY" && state !== "resolved";
  await expect.poll(async () => JSON.parse(await second.alerts()).alerts.some(isAlone), PATIENCE).toBe(false);
  // Each node owns some of these.
  const devices = [..."abcdef"];
  for (const values of ["n=1", "door=open", "door=open", "n=2&door=closed", "n=3"])
    for (const device of devices) expect(await send(device, values)).toBe(200);
  await second.stop("SIGKILL");
  for (const device of devices) await expect.poll(() => first.stored(device), PATIENCE).toEqual([1, 2, 3]);
});
