// Three members run in one program. The shed has only the barn's address, but learns the attic's facts too.
import { randomBytes } from "node:crypto";
import { type Fact, type GroupMember, openGossip } from "tardigrade/gossip";

const token = randomBytes(16).toString("hex");
const attic = await openGossip({ name: "attic", token });
const barn = await openGossip({ name: "barn", token, seeds: [attic.address] });
const shed = await openGossip({ name: "shed", token, seeds: [barn.address] });

attic.set("tractor", "at the north gate");
const { key, value } = await new Promise<Fact>((resolve) => shed.onFact(resolve));
console.log(`${key}: ${value}`);

const gone = new Promise<GroupMember>((resolve) =>
  shed.onMember((member) => member.state === "left" && resolve(member)),
);
await attic.close();
console.log(`${(await gone).name} has left`);

await Promise.all([barn.close(), shed.close()]);
