/** Answers a gateway that asks for a piece of the app's large tables. protocols/large-tables.ts draws both messages. */
import { AppDataKey } from "../../assembly/codec/keys.generated";
import { KIND_APP_DATA, TABLES_DATA_TYPE, TABLES_PIECE_BYTES } from "../../assembly/codec/schema.generated";
import { buildBytes, buildEnd, buildStart, built } from "./build";
import { commandsTable } from "./commands";
import { tablesChecksum, tablesPieceBytes, tablesStart } from "./large-tables";
import { linkSend } from "./link";
import { parseFind, parseLength, parsePointer } from "./parse";
import { sessionProlongGreeting } from "./session";
import { shadowTable } from "./shadow";
import { metricsTable } from "./telemetry";
import { tokensSpare } from "./tokens";

const OFFSET: usize = 2;
const SESSION: usize = 4;
const CHECKSUM: usize = 8;
const HEAD_BYTES: i32 = 12;

/** Takes the parsed message `appData`. Returns false if it is meant for the app. */
export function takeTableRequest(): bool {
  const field = parseFind(AppDataKey.bytes);
  if (<i32>parseLength(field) < HEAD_BYTES || <i32>load<u8>(parsePointer(field)) != TABLES_DATA_TYPE)
    return false;
  const answer = tokensSpare(HEAD_BYTES + TABLES_PIECE_BYTES);
  memory.copy(answer, parsePointer(field), HEAD_BYTES);
  if (!sessionProlongGreeting(load<u32>(answer, SESSION))) return true;
  tablesStart(answer + HEAD_BYTES, load<u16>(answer, OFFSET));
  metricsTable();
  commandsTable();
  shadowTable();
  store<u32>(answer, tablesChecksum(), CHECKSUM);
  buildStart(KIND_APP_DATA);
  buildBytes(AppDataKey.bytes, answer, HEAD_BYTES + tablesPieceBytes());
  // If the link is full, the gateway asks again after the next hello.
  linkSend(built(), buildEnd());
  return true;
}
