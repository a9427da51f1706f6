// @module-tag slow
/**
 * Payload by payload of the families' manuals: metrics with units, states, and what is published to change
 * one.
 */
import { describe, expect, test } from "vitest";
import { PAYLOADS } from "../../../support/gateway/plain-payloads.ts";
import { openedPlain } from "../../../support/gateway/plain-world.ts";

describe.each(Object.entries(PAYLOADS))("%s", (_family, { cases }) => {
  test.each(cases.map((one) => [one.of, one] as const))("%s", async (_, one) => {
    const { world, client, say, metrics } = await openedPlain();
    for (const [topic, payload] of one.before ?? []) await say(topic, payload, { retain: true });
    // A last will alone makes no device.
    if (one.presence === "offline") await say(one.topic, online(one.payload));
    await say(one.topic, one.payload);
    const devices = world.gateway.devices();
    expect(devices).toHaveLength(1);
    const { id = "", state } = devices[0] ?? {};
    expect(state).toBe(one.presence ?? "online");
    expect(metrics(id)).toEqual(one.metrics ?? {});
    expect(world.gateway.shadow(id).reported).toEqual(one.states ?? {});
    const heard: string[] = [];
    await client.subscribe("#", ({ topic, payload, retain }) => {
      if (!topic.startsWith("tardi/") && !retain) heard.push(`${topic} ${new TextDecoder().decode(payload)}`);
    });
    for (const [name, value, topic, payload] of one.set ?? []) {
      heard.length = 0;
      const command = world.gateway.command(id, { name: "set", args: { [name]: value }, timeoutMs: 300 });
      await expect(world.settle(command)).rejects.toMatchObject({ code: "COMMAND_TIMEOUT" });
      expect(heard).toEqual([`${topic} ${payload}`]);
    }
  });
});

/** What the same topic says of a device that is there. */
function online(payload: unknown): unknown {
  if (typeof payload === "object") return { state: "online" };
  return payload === "false" ? "true" : payload === "lost" ? "ready" : "Online";
}
