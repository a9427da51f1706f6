/**
 * One table of tokens for whatever message is being read or built. Both at once never happens: a message is
 * read, its fields are taken, and only then does anything answer it; parse.ts and build.ts each start the
 * table anew.
 */
import { TOKEN_BYTES } from "../../assembly/codec/token";
import { reserve } from "./memory";
import { TOKENS_MAX } from "./sizes";

export const tokens: usize = reserve(TOKEN_BYTES * <usize>TOKENS_MAX);

/** Returns the address of the table's last bytes, which a message with few tokens can use for a field. */
export function tokensSpare(bytes: usize): usize {
  return tokens + TOKEN_BYTES * <usize>TOKENS_MAX - bytes;
}
