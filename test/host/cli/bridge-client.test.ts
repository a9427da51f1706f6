/** A gateway's error over MQTT, through a real broker, to who asked on the command line. */
import { connectAsync } from "mqtt";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { openPlainBroker } from "../../../host/broker/plain-broker.ts";
import { BridgeClient } from "../../../host/client/bridge-client.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { printError } from "../../../host/terminal/output.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { bridgeTopic } from "../../../protocols/topic.ts";
import { type BridgeRig, bridgeRig } from "../../support/gateway/bridge-rig.ts";
import { type FakeService, fakeService } from "../../support/gateway/fake-service.ts";

describe("an error over MQTT", () => {
  let rig: BridgeRig;
  let service: FakeService;
  let client: BridgeClient;

  beforeEach(async () => {
    service = fakeService();
    rig = await bridgeRig(service);
    client = await BridgeClient.open(rig.reach);
  });
  afterEach(async () => {
    await client.close();
    await rig[Symbol.asyncDispose]();
  });

  const asked = async (failure: unknown): Promise<TardigradeError> => {
    service.failure = failure;
    const request = client.request("history", { device: "gh-1", metric: "t" });
    return request.then(
      () => {
        throw new Error("it was answered");
      },
      (error: unknown) => error as TardigradeError,
    );
  };

  test("code, message, context and causes are the gateway's", async () => {
    const failure = new TardigradeError("COMMAND_REJECTED", "gh-1 refused open.", {
      context: { component: "commands", device: "gh-1", id: 7, password: "hunter2" },
      cause: new TardigradeError("LINK_DOWN", "The line is cut.", {
        cause: Object.assign(new Error("/dev/ttyUSB0 is gone"), { code: "ENXIO" }),
      }),
    });
    const error = await asked(failure);
    expect(error).toBeInstanceOf(TardigradeError);
    expect([error.code, error.message]).toEqual([failure.code, failure.message]);
    expect(error.context).toEqual({ component: "commands", device: "gh-1", id: 7 });
    const cause = error.cause as TardigradeError;
    expect([cause.code, cause.message]).toEqual(["LINK_DOWN", "The line is cut."]);
    expect(cause.cause).toMatchObject({ code: "ENXIO", message: "" });
    const lines: string[] = [];
    const write = process.stderr.write;
    process.stderr.write = (line) => lines.push(String(line)) > 0;
    printError(error, false);
    process.stderr.write = write;
    expect(lines.join("")).toBe(
      "COMMAND_REJECTED gh-1 refused open.\n  device=gh-1 id=7\n  because: LINK_DOWN The line is cut.\n  because: ENXIO\n",
    );
  });

  test("of a bug nothing is told but that there is one", async () => {
    const error = await asked(new TypeError("secret detail"));
    expect(error.code).toBe("INTERNAL");
    expect(JSON.stringify(error)).not.toContain("secret detail");
    expect(rig.monitor.errors()[0]?.last[0]?.message).toBe("secret detail");
  });
});

test("a gateway before 0.7.0 is refused when the client connects", async () => {
  const broker = await openPlainBroker(0);
  const url = `mqtt://127.0.0.1:${broker.port}`;
  const site = await connectAsync(url);
  onTestFinished(() => site.endAsync(true).then(() => broker.close()));
  const openBeside = async (version: string): Promise<void> => {
    await site.publishAsync(bridgeTopic("other", "info"), JSON.stringify({ version }), {
      qos: 1,
      retain: true,
    });
    await (await BridgeClient.open({ url, site: "other" })).close();
  };
  await expect(openBeside("0.6.0")).rejects.toThrow(/runs Tardigrade 0.6.0.*Upgrade the gateway/);
  for (const version of ["0.7.0", "0.10.0"]) await openBeside(version);
});

test("a repeatable request that nobody answered is sent again when the site announces a takeover", async () => {
  const port = await freePort();
  const broker = await openPlainBroker(port);
  const url = `mqtt://127.0.0.1:${port}`;
  const client = await BridgeClient.open({ url, site: "other" });
  const topic = (name: string): string => bridgeTopic("other", name);
  // It plays a site whose first gateway dies with the request.
  const site = await connectAsync(url);
  let isTakenOver = false;
  site.on("message", (_, payload) => {
    const { transaction } = JSON.parse(payload.toString());
    if (isTakenOver)
      site.publish(topic("response/info"), JSON.stringify({ transaction, status: "ok", data: 1 }));
    else site.publish(topic("state"), "online");
    isTakenOver = true;
  });
  await site.subscribeAsync(topic("request/info"));
  try {
    expect(await client.request("info", {}, { isRepeatable: true, timeoutMs: 20_000 })).toBe(1);
  } finally {
    await Promise.all([client.close(), site.endAsync()]);
    await broker.close();
  }
});
