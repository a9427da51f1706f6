// node last-known.ts PORT PORT PORT: three members in one program replicate their devices' latest values.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { openLeaderless } from "tardigrade/replication";

interface Reading {
  readonly value: number;
  readonly atMs: number;
}

const token = randomBytes(16).toString("hex");
const members = Object.fromEntries(process.argv.slice(2).map((port, at) => [at + 1, `127.0.0.1:${port}`]));
const openBox = (id: number) =>
  openLeaderless<Reading>({
    ...{ id, members, token, folder: `box-${id}`, n: 3, r: 1, w: 1, repairMs: 100 },
    // Of two concurrent writes, the one that was measured later wins.
    merge: (readings) => readings.reduce((one, other) => (other.atMs > one.atMs ? other : one)),
  });

const [attic, barn, shed] = await Promise.all([openBox(1), openBox(2), openBox(3)]);
await attic.set("tank/level", { value: 80, atMs: 1000 });
while (shed.peek("tank/level") === undefined) await sleep(10);

await Promise.all([attic.close(), barn.close()]);
console.log("alone, the shed reads", (await shed.get("tank/level"))?.value);
await shed.set("tank/level", { value: 75, atMs: 2000 });

const back = await openBox(1);
while (back.peek("tank/level")?.atMs !== 2000) await sleep(10);
console.log("the attic is back, and reads", (await back.get("tank/level"))?.value);
await Promise.all([back.close(), shed.close()]);
