// @module-tag slow
/** The admission of new nodes, against a simulated store that runs the real Raft. */
import { expect, test } from "vitest";
import { KvClient } from "../../../host/cluster/client/kv-client.ts";
import { KvCoordination } from "../../../host/cluster/coordination/kv-coordination.ts";
import { invite, isInvited, readInvitation } from "../../../host/cluster/members/invitations.ts";
import { addMember, membersOf, removeMember } from "../../../host/cluster/members/member.ts";
import { createBackoff } from "../../../host/core/policy/backoff.ts";
import { systemSecrets } from "../../../host/io/secrets.ts";
import { type AdmissionParts, admit } from "../../../host/server/site/admission.ts";
import { addressOf, simulatedChannels } from "../../../host/simulation/workloads/cluster/channels.ts";
import { SimulatedCluster } from "../../support/cluster/simulated-cluster.ts";
import { quietLogger } from "../../support/quiet.ts";

const FULL = { code: "REQUEST_INVALID", message: expect.stringMatching(/at most 16 .*tardi cluster remove/) };

/** Starts a site with one voter, and admits further nodes until it has `size` members. */
async function siteOf(size: number) {
  const cluster = new SimulatedCluster();
  const { clock, core, network, processes, random } = cluster;
  await cluster.start(1);
  const kv = new KvClient({
    endpoints: [addressOf(1)],
    clock,
    backoff: createBackoff({ core, random }, { baseMs: 10, capMs: 300 }),
    open: simulatedChannels({ network, clock, random, processes, host: 100 }),
  });
  const coordination = new KvCoordination({ core, clock, random }, { kv, site: "home" });
  const first = { gateway: "n1", node: 1, address: "127.0.0.1:7301", fingerprint: "f".repeat(43) };
  const parts: AdmissionParts = {
    kv,
    coordination,
    clock,
    logger: quietLogger,
    site: "home",
    data: "no-such-folder",
    own: () => first,
    settings: () => ({}),
    started: Promise.resolve({ knows: () => false }),
  };
  const inviting = { coordination, clock, secrets: systemSecrets() };
  const site = {
    invite: async (): Promise<string> =>
      readInvitation(await cluster.during(invite(inviting, first)))?.secret ?? "",
    isInvited: (secret: string) => cluster.during(isInvited(inviting, secret)),
    admit: (gateway: string, secret: string, isWitness = false) =>
      admit(parts, { gateway, secret, port: 7300, isWitness }, { host: "127.0.0.1", fingerprint: gateway }),
    listed: async () => (await cluster.during(membersOf(coordination))).map(({ node }) => node).sort(),
    inRaft: () =>
      cluster
        .node(1)
        .status.members.map(({ id }) => id)
        .sort(),
  };
  await cluster.during(addMember(coordination, first));
  for (let n = 2; n <= size; n += 1) await cluster.during(site.admit(`n${n}`, await site.invite()));
  return { site, cluster, kv, coordination };
}

test("a full site refuses a node or a witness, and the invitation works after a removal", async () => {
  const { site, cluster, kv, coordination } = await siteOf(16);
  const secret = await site.invite();
  const revision = cluster.node(1).status.commit;
  await expect(cluster.during(site.admit("late", secret))).rejects.toMatchObject(FULL);
  await expect(cluster.during(site.admit("late", secret, true))).rejects.toMatchObject(FULL);
  expect(cluster.node(1).status.commit, "a refusal writes nothing").toBe(revision);
  expect(await site.listed()).toHaveLength(16);

  await cluster.during(kv.removeNode(16));
  await cluster.during(removeMember(coordination, "n16"));
  expect(await cluster.during(site.admit("late", secret))).toMatchObject({ node: 17 });
  expect(await site.listed()).toEqual(site.inRaft());
});

test("two nodes that ask for the last place at once do not overfill the site", async () => {
  const { site, cluster } = await siteOf(15);
  const secrets = [await site.invite(), await site.invite()];
  const results = await cluster.during(
    Promise.allSettled(secrets.map((secret, n) => site.admit(`late-${n}`, secret))),
  );
  expect(results.map(({ status }) => status)).toContain("rejected");
  for (const [n, result] of results.entries()) {
    if (result.status === "rejected") expect(result.reason).toMatchObject(FULL);
    expect(await site.isInvited(secrets[n] ?? "")).toBe(result.status === "rejected");
  }
  expect(await site.listed()).toEqual(site.inRaft());
});
