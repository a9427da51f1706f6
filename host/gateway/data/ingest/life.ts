/**
 * A board's life lasts from one erasure of its flash to the next. The boot and sequence numbers start again
 * in each life, and also when another board takes over the device id. So they identify a message only
 * together with the number of the life. README.md explains the design.
 */
import { crc32 } from "../../../../protocols/crc.ts";
import type { Hello } from "../../../../protocols/messages.generated.ts";
import { isAdapterBoot } from "./adapter-boots.ts";
import { chipIdOf, isOtherBoard, isOtherJournal, type Session } from "./session.ts";

/** The readings that a gateway computes for a device are numbered in this life, which never ends. */
export const COMPUTED_LIFE = 1;

const encoder = new TextEncoder();

/** Returns the life that a board's ids stand for. Nodes that cannot reach each other get the same number. */
export function lifeOfIds(chipId: string, journalId: number): number {
  return chipId === "" && journalId === 0 ? 0 : crc32(encoder.encode(`${chipId} ${journalId}`));
}

/** Returns the life of the board that sent a hello. `before` is the device's session until then. */
export function lifeAfter(
  before: Session,
  hello: Hello,
  isReplaced: boolean,
  hasEnded: (life: number) => boolean,
): number {
  // The boots of a third-party device never repeat, so it has only one life.
  if (isAdapterBoot(hello.boot)) return 0;
  const { journalId = 0 } = hello;
  const hasOtherIds = isOtherBoard(before, hello) || isOtherJournal(before, hello);
  if (before.known && !isReplaced && !hasOtherIds) return before.life;
  const life = lifeOfIds(chipIdOf(hello), journalId);
  const hasNewIds = journalId !== 0 && life !== lifeOfIds(before.chipId, before.journalId) && !hasEnded(life);
  if (!isReplaced || hasNewIds) return life;
  // The numbers may start again although the ids are known. Firmware before protocol 1.16 has no journal id,
  // and a flash image can be written back.
  return crc32(encoder.encode(`${before.life} ${hello.session}`), life);
}
