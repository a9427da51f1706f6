/** What the commands for a stand-alone store print. The store's client gives the answers that each test sets. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { KvClient } from "../../../host/cluster/client/kv-client.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { jsonOf, prints, says } from "../../support/scripted-gateway.ts";

// The commands need an address, and must not get that of a real store.
const listener = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
await once(listener, "listening");
const ADDRESS = `127.0.0.1:${(listener.address() as AddressInfo).port}`;
const AT = `--endpoint ${ADDRESS}`;
const store = KvClient.prototype;
const bytes = (text: string) => new TextEncoder().encode(text);

afterEach(() => vi.restoreAllMocks());
afterAll(() => listener.close());

test("status has a row for each address, names the members that it has not seen, and fails without a leader", async () => {
  const members = [
    { id: 1, role: "voter" },
    { id: 2, role: "learner" },
    { id: 3, role: "voter" },
  ];
  const node = (id: number, role: string) =>
    Object({ id, role, members, term: 4, commit: 9, applied: 8, first: 1, last: 9, revision: 7, keys: 5 });
  const HEAD = "node clients at state member term commit applied log revision keys";
  const status = vi
    .spyOn(store, "status")
    .mockResolvedValueOnce(node(2, "follower"))
    .mockResolvedValue(node(1, "leader"));
  await prints(
    `cluster status ${AT} ${AT}`,
    `${HEAD} 2 ${ADDRESS} follower learner 4 9 8 1-9 7 5 1 ${ADDRESS} leader voter 4 9 8 1-9 7 5
    voter 3 is not among the endpoints, or did not answer`,
  );
  expect(await jsonOf(`cluster status ${AT}`)).toMatchObject({ leader: 1, nodes: [{ endpoint: ADDRESS }] });
  status.mockRejectedValue(new Error("Away."));
  await prints(
    `cluster status ${AT}`,
    `${HEAD} - ${ADDRESS} no answer - - - - - - -
    No leader: check that a majority of the nodes are running and can reach each other. Nodes that run PBFT answer only with --key client.key. exit 1`,
  );
});

test("get and put close their client, and a missing key or a silent store fails", async () => {
  const close = vi.spyOn(store, "close");
  const get = vi.spyOn(store, "get").mockResolvedValue(Object({ key: "k", value: bytes("hello") }));
  const put = vi.spyOn(store, "put").mockResolvedValue(Object({ revision: 3 }));
  await prints(`cluster put k hello ${AT}`, "revision 3");
  await prints(`cluster get k ${AT}`, "hello");
  expect([put.mock.calls, close.mock.calls.length]).toEqual([[["k", bytes("hello")]], 2]);
  expect([await jsonOf(`cluster get k ${AT}`), await jsonOf(`cluster put k v ${AT}`)]).toEqual([
    { key: "k", value: "hello" },
    { revision: 3 },
  ]);
  get.mockResolvedValue(undefined);
  await prints(`cluster get k ${AT}`, "exit 1");
  await prints(`cluster get k --json ${AT}`, "null exit 1");
  get.mockRejectedValue(new TardigradeError("TIMED_OUT", "Late."));
  await says(`cluster get k ${AT}`, "If this cluster runs PBFT, give its client key");
  get.mockRejectedValue(new TardigradeError("KV_REFUSED", "No."));
  await prints(`cluster get k ${AT}`, "KV_REFUSED No. exit 1");
});

test("nodes are added, removed and made the leader by their ids", async () => {
  const spies = (["addNode", "removeNode", "transferLeadership"] as const).map((name) =>
    vi.spyOn(store, name).mockResolvedValue(undefined as never),
  );
  await prints(
    `cluster add 4 --peer p:1 --client c:1 --role learner ${AT}`,
    "Adding node 4 Adding node 4: learner",
  );
  await says(`cluster remove 1 ${AT}`, "Node 1 is no longer a member.");
  await says(`cluster transfer 2 ${AT}`, "Node 2 becomes the leader");
  for (const id of ["0", "attic"])
    await says(`cluster remove ${id} ${AT}`, "is neither a node id nor the name");
  expect(spies.map(({ mock }) => mock.calls)).toEqual([
    [[4, "learner", { peer: "p:1", client: "c:1" }]],
    [[1]],
    [[2]],
  ]);
});

test("owners says of each gateway whether it serves, hands over, joins or is gone", async () => {
  const line = `cluster owners --site s ${AT}`;
  function stored(weights: Record<string, number>, serving: Record<string, number>): void {
    const item = (key: string, value: object) => ({
      key: `sites/s/${key}`,
      value: bytes(JSON.stringify(value)),
      modRevision: 5,
      lease: 1,
    });
    const members = Object.entries(weights).map(([id, weight]) => ({ id, weight }));
    const live = Object.entries(serving).map(([id, revision]) =>
      item(`members/${id}`, { weight: 1, serving: revision }),
    );
    vi.spyOn(store, "range").mockResolvedValue(
      Object({ revision: 9, items: [...(members.length > 0 ? [item("roster", { members })] : []), ...live] }),
    );
  }
  stored({}, {});
  await prints(
    line,
    `No gateways are registered under "sites/s/" in the store: give the site's name with --site. exit 1`,
  );
  await says(`${line} --json`, "} exit 1");
  stored({}, { d: 0 });
  await says(`${line} x`, "d 1 - joins device gateway x none A handover is under way");
  await says(line, "member list. exit 1");
  stored({ a: 2, b: 1, c: 1 }, { a: 5, b: 4, d: 0 });
  await says(
    line,
    "gateway weight share state a 2 50 % serves b 1 25 % hands over c 1 25 % gone d 1 - joins A handover",
  );
  expect(await jsonOf(line)).toMatchObject({
    members: [{ isLive: true }, { isLive: true }, { isLive: false }],
    joining: ["d"],
  });
  stored({ a: 1 }, { a: 5 });
  await prints(`${line} x`, "gateway weight share state a 1 100 % serves device gateway x a");
  await prints(
    `${line} --json`,
    '{ "isSettled": true, "members": [ { "id": "a", "weight": 1, "isLive": true } ], "joining": [], "devices": {} }',
  );
});
