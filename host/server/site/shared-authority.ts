/**
 * Exchanges the site's certificate authorities with its other gateways. They do not go through the replicated
 * store, because a witness has all of that, and must not have their private keys.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { parseAddress } from "../../cluster/address.ts";
import { lineOf } from "../../cluster/members/greeting.ts";
import type { Member } from "../../cluster/members/member.ts";
import { stampOf } from "../../io/access-store.ts";
import { onBeat } from "../../io/beat.ts";
import type { ByteStream, Clock, Dispose, Logger } from "../../io/seams.ts";
import type { MemberPort } from "../../io/tls/member-port.ts";
import { merge } from "../authority/authorities.ts";
import {
  authoritiesPath,
  authorityKeyPath,
  changeAuthorities,
  parseAuthorities,
  readAuthorities,
  serializeAuthorities,
} from "../authority/files.ts";

const LOOK_MS = 2000;
const RETRY_MS = 20_000;
/** Nodes also compare without a change, in case one has lost its files. */
const REPEAT_MS = 600_000;

interface SharingParts {
  readonly clock: Clock;
  readonly logger: Pick<Logger, "warn">;
  readonly others: () => readonly Pick<Member, "gateway" | "address" | "fingerprint" | "isWitness">[];
}

export async function shareAuthority(
  data: string,
  port: MemberPort,
  { clock, logger, others }: SharingParts,
): Promise<Dispose> {
  const gateways = () => others().filter(({ isWitness }) => isWitness !== true);
  port.mayHaveAuthority = (shown) => gateways().some(({ fingerprint }) => fingerprint === shown);
  const network = port.network("tardigrade-authority");
  let isClosed = false;
  /** Both sides send what they know, and merge what they get. */
  const exchange = async (stream: ByteStream): Promise<void> => {
    try {
      const own = readAuthorities(data);
      stream.write(Buffer.from(serializeAuthorities(own)));
      const other = parseAuthorities(await lineOf(stream, clock));
      if (other === undefined)
        throw new TardigradeError(
          "CERTIFICATE_INVALID",
          "The other node's list of authorities cannot be read.",
        );
      if (!isClosed && serializeAuthorities(merge(own, other)) !== serializeAuthorities(own))
        await changeAuthorities(data, (all) => merge(all, other));
    } finally {
      stream.close();
    }
  };
  let warnedMs = Number.NEGATIVE_INFINITY;
  const warn = (error: unknown, node?: string): void => {
    if (isClosed || clock.monotonicMs() - warnedMs < REPEAT_MS) return;
    warnedMs = clock.monotonicMs();
    logger.warn(
      "the certificate authority could not be compared with another node, which may be off or need an upgrade",
      { node, error },
    );
  };
  /** For each node, the state of this node's files at the last attempt, and when the next one is due. */
  const attempts = new Map<string, { readonly stamp: string; dueMs: number }>();
  const look = (): void => {
    const stamp = stampOf(authoritiesPath(data)) + stampOf(authorityKeyPath(data));
    if (stamp === "") return;
    for (const { gateway, address } of gateways()) {
      const last = attempts.get(gateway);
      if (last?.stamp === stamp && clock.monotonicMs() < last.dueMs) continue;
      const attempt = { stamp, dueMs: clock.monotonicMs() + REPEAT_MS };
      attempts.set(gateway, attempt);
      network
        .connect(parseAddress(address))
        .then(exchange)
        .catch((error: unknown) => {
          attempt.dueMs = clock.monotonicMs() + RETRY_MS;
          warn(error, gateway);
        });
    }
  };
  await network.listen({ host: "127.0.0.1", port: port.port }, (stream) => void exchange(stream).catch(warn));
  look();
  const stop = onBeat(LOOK_MS, clock, () => {
    try {
      look();
    } catch (error) {
      warn(error);
    }
  });
  return () => {
    isClosed = true;
    stop();
  };
}
