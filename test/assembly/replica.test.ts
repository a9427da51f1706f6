/** The two ways to take a key out of a replica's table, and their limits of room. */
import { expect, test } from "vitest";
import { change, EMPTY_TABLE, liveCells, merge } from "../../host/core/replica/table.ts";
import { readReplicaBytes } from "../../host/core/replica-bytes.ts";
import { ERRORS } from "../../protocols/table.ts";

const written = (key: string, node: string) =>
  change(EMPTY_TABLE, "registerWrite", { key, node, value: "1" });
const TABLE = [written("a", "x"), written("a", "y"), written("ab", "x")].reduce(merge);

test("a merge with an older state brings back a forgotten key, but not a removed one", () => {
  const forgotten = change(TABLE, "mapForget", { key: "a" });
  expect(forgotten).toEqual(written("ab", "x"));
  expect(merge(forgotten, TABLE)).toEqual(TABLE);
  expect([...liveCells(merge(change(TABLE, "setRemove", { key: "a" }), TABLE)).keys()]).toEqual(["ab"]);
});

test.each(["mapForget", "setRemove"] as const)("%s needs exactly the room of its result", (name) => {
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(readReplicaBytes()));
  (exports.memory as WebAssembly.Memory).grow(1);
  const memory = Buffer.from((exports.memory as WebAssembly.Memory).buffer);
  const [head, out] = [4, 1000];
  memory.writeUInt32LE(TABLE.length);
  memory.set(TABLE, head);
  const needed = head + change(TABLE, name, { key: "a" }).length;
  for (let room = 0; room <= needed; room += 1) {
    memory.fill(0xff, out);
    // The table's first cell names the key.
    const status = (exports[name] as (...values: number[]) => number)(out, room, 0, head);
    expect([status, memory[out + room]]).toEqual([room < needed ? -ERRORS.POOL_FULL.number : 0, 0xff]);
  }
});
