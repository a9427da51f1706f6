/** What a hostile primary gains by ordering again what was once signed: nothing. */
import { expect, test } from "vitest";
import { u16At, u53At } from "../../../host/cluster/bytes.ts";
import { encodeCommand } from "../../../host/cluster/kv/command.ts";
import { KvMachine } from "../../../host/cluster/kv/machine.ts";
import { encodeRequest, RESPONSE_HEAD_BYTES } from "../../../host/cluster/service/protocol.ts";
import { CLIENT } from "../../../host/core/pbft.ts";
import { encodeBundle, encodeTick } from "../../../host/library/pbft/bundle.ts";
import { execute } from "../../../host/library/pbft/execution.ts";
import { batchOf } from "../../../host/simulation/workloads/cluster/pbft-messages.ts";
import { simulatedSigner } from "../../../host/simulation/workloads/cluster/signers.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import { concat } from "../../../protocols/bytes.ts";
import { ERRORS } from "../../../protocols/table.ts";

const OPEN = encodeCommand({ op: "session-open" });
const inSession = (sequence: number) => ({ id: 1, sequence, acknowledgedBelow: 1 });

function bundleOf(command: Uint8Array, seen = 0): Uint8Array {
  const requests = [encodeRequest("command", command)];
  return encodeBundle(simulatedSigner(CLIENT, 4), { nonce: new Uint8Array(16), seen, requests });
}

function replica() {
  const store = memoryState();
  const machine = KvMachine.open({ store });
  /** Orders them in one slot; the last response. */
  const order = async (...requests: Uint8Array[]): Promise<Uint8Array> => {
    const batch = concat(requests.map(batchOf));
    const executed = await execute({ machine, store, onApplied: undefined }, machine.appliedTerm + 1, batch);
    return executed.at(-1)?.responses[0] ?? new Uint8Array(0);
  };
  return { machine, order };
}

test("an old write does not come back, and one without a session is refused", async () => {
  const { machine, order } = replica();
  const put = (value: number) => ({ op: "put", key: "mode", value: Uint8Array.of(value) }) as const;
  const old = bundleOf(encodeCommand(put(1), inSession(1)));
  await order(bundleOf(OPEN), old, bundleOf(encodeCommand(put(2), inSession(2))));
  await order(old);
  expect(u16At(await order(bundleOf(encodeCommand(put(3)))), 6)).toBe(ERRORS.ARGUMENT.number);
  expect([...(machine.get("mode")?.value ?? [])]).toEqual([2]);
});

test("copies of a bundle open few sessions, in one batch or in many; a client that looks again gets one", async () => {
  const { machine, order } = replica();
  await order(...Array.from({ length: 100 }, () => bundleOf(OPEN)));
  const refusal = await order(bundleOf(OPEN));
  expect(machine.meta.sessions).toBe(16);
  await order(bundleOf(OPEN, u53At(refusal, RESPONSE_HEAD_BYTES)));
  expect(machine.meta.sessions).toBe(17);
});

test("an old tick does not begin a lease's life early", async () => {
  const { machine, order } = replica();
  await order(bundleOf(OPEN), encodeTick(500, []));
  await order(bundleOf(encodeCommand({ op: "lease-grant", ttlMs: 500 }, inSession(1))));
  await order(encodeTick(500, []), encodeTick(1000, []));
  expect(machine.meta.leases).toBe(1);
  await order(encodeTick(1500, []));
  expect(machine.meta.leases).toBe(0);
});
