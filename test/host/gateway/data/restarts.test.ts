/** A site makes progress while its nodes are killed one after the other. */
import { expect, test } from "vitest";
import { Neighbours, WAY_MS } from "../../../../host/gateway/feature-api/neighbours.ts";
import { bridgeTopic } from "../../../../protocols/topic.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";
import { SiteRig } from "../../../support/gateway/site-rig.ts";

const NAMES = ["attic", "barn", "cellar"];

test("the role of forwarder goes to the node that has just restarted, not to the next one to be killed", async () => {
  const site = new SiteRig(5, NAMES);
  const forwarder = (): string | undefined => NAMES.find((name) => site.node(name).gateway?.info().forwarder);
  const settle = async (): Promise<void> => {
    for (const name of NAMES) await site.table.give([], name);
    await site.world.clock.advance(8_000);
  };
  for (const name of NAMES) await site.open(name);
  await settle();
  const killedForwarders: string[] = [];
  for (const name of [...NAMES, ...NAMES, ...NAMES]) {
    if (forwarder() === name) killedForwarders.push(name);
    await site.kill(name);
    await settle();
    await site.open(name);
    await site.world.clock.advance(1_000);
    await settle();
  }
  // Without the change of order, each of the nine kills would hit the forwarder.
  expect(killedForwarders).toEqual(["attic", "barn", "attic", "cellar", "barn"]);
  await site.close();
});

test("a step of config apply that went to a dead node reaches its successor before the timeout", async () => {
  const world = new GatewayWorld(1, { isPure: true });
  const { clock, random, broker } = world;
  const neighbours = new Neighbours({ site: SITE, clock, random, broker });
  const question = {
    verb: "config/step",
    device: "one",
    gateway: "dead",
    request: {},
    timeoutMs: 0,
  } as const;
  const answer = neighbours.ask({ ...question, isRepeatable: true });
  await clock.advance(WAY_MS / 2);
  await broker.subscribe(bridgeTopic(SITE, "request/config/step"), ({ payload }) => {
    const { transaction } = JSON.parse(new TextDecoder().decode(payload));
    const response = JSON.stringify({ transaction, status: "ok", data: "done" });
    broker.publish(bridgeTopic(SITE, "response/config/step"), response);
  });
  expect(await world.settle(answer)).toBe("done");
});
