// @module-tag slow
/** A limited log-in in a site of real processes, where another node may own its device or speak for the site. */
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { BridgeClient } from "../../../host/client/bridge-client.ts";
import { freePorts } from "../../../host/io/free-ports.ts";
import { scratchFolder } from "../../support/command-line.ts";
import { QuickSiteNode } from "../../support/site/quick-site-node.ts";
import { TOKEN } from "../../support/site/site-node.ts";

const root = scratchFolder();
const PATIENCE = { timeout: 120_000, interval: 250 };

test("each node keeps the limit, and answers for a device that the other owns", {
  timeout: 600_000,
}, async () => {
  const ports = await freePorts(6);
  const [first, second] = [
    new QuickSiteNode(root, "first", ports.slice(0, 3)),
    new QuickSiteNode(root, "second", ports.slice(3)),
  ];
  const nodes = [first, second];
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.stop("SIGKILL")))));
  for (const node of nodes) node.configure();
  await first.start();
  const { invitation } = JSON.parse((await first.cluster("invite", "--json")).stdout);
  expect(await second.cluster("join", invitation, "--no-run")).toMatchObject({ code: 0 });
  await second.start();
  const note = (node: QuickSiteNode, name: string, notes: object) =>
    fetch(`http://127.0.0.1:${node.ports[1]}/api/devices/meter-${name}`, {
      method: "PATCH",
      headers: { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" },
      body: JSON.stringify(notes),
    });
  const tag = async (name: string) => {
    await first.publish(name, (count) => count < 1).catch(() => undefined);
    return (await note(first, name, { tags: [name] })).status;
  };
  for (const name of ["own", "globex"]) await expect.poll(() => tag(name), PATIENCE).toBe(200);
  const added = await first.tardi(..."token add shop --role operator --tags own --json".split(" "));
  const login = { username: "shop", password: JSON.parse(added.stdout).token, protocolVersion: 5 } as const;
  await expect.poll(() => second.tokens, PATIENCE).toContain("shop");

  for (const node of nodes) {
    const connect = () => connectAsync(`mqtt://127.0.0.1:${node.ports[0]}`, { ...login, reconnectPeriod: 0 });
    await expect
      .poll(() => connect().then((one) => one.endAsync().then(() => true), String), PATIENCE)
      .toBe(true);
    const client = await connect();
    onTestFinished(() => client.endAsync(true));
    const heard: string[] = [];
    client.on("message", (topic, payload) => heard.push(`${topic} ${payload}`));
    await client.subscribeAsync("#");
    const bridge = new BridgeClient(client, { site: "farm" });
    const ids = async () => (await bridge.request("devices")).map(({ id }) => id);
    await expect.poll(ids, PATIENCE).toEqual(["meter-own"]);
    await expect
      .poll(() => bridge.request("shadow/get", { device: "meter-own" }), PATIENCE)
      .toMatchObject({ device: "meter-own" });
    // Only the owner knows that the device has no such command.
    await expect
      .poll(
        () => bridge.request("command", { device: "meter-own", name: "x" }).catch(({ code }) => code),
        PATIENCE,
      )
      .toBe("COMMAND_REJECTED");
    await expect(bridge.request("info")).rejects.toMatchObject({ code: "FORBIDDEN" });
    expect(heard.filter((text) => text.includes("globex"))).toEqual([]);
    for (const verb of ["shadow/get", "device/confirm"] as const)
      await expect(bridge.request(verb, { device: "meter-globex" })).rejects.toThrow("None of your devices");
    // The other node would carry this out, because it does not know the sender's limit.
    await expect(bridge.request("device/note", { device: "meter-globex", addTags: ["own"] })).rejects.toThrow(
      "None of your devices",
    );
  }
  for (const node of nodes)
    expect(await (await note(node, "globex", { place: "cellar" })).json()).toMatchObject({
      tags: ["globex"],
    });
});
