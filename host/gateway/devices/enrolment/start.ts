/** Enrolment of a real gateway: its list is in the site's store, or in the data folder while it is alone. */

import type { Static } from "typebox";
import { FolderStore } from "../../../cluster/records/folder-store.ts";
import { below, entriesOf, type Store } from "../../../cluster/records/store.ts";
import { noiseInitiator } from "../../../io/devices/noise.ts";
import type { Clock, Disk, Random } from "../../../io/seams.ts";
import type { Enrolment } from "./config.ts";
import { Registry, ROOT } from "./registry.ts";
import type { EnrolmentOptions } from "./sealed-links.ts";

const FOLDER = "enrolment";

interface StorageParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly shared: Store | undefined;
  readonly closers: (() => unknown)[];
}

export async function openEnrolment(
  { token, except }: Static<typeof Enrolment>,
  { disk, clock, random, shared, closers }: StorageParts,
): Promise<EnrolmentOptions> {
  if (token === undefined)
    throw new TypeError(
      "Enrolment is configured without a token, which the configuration check should have refused.",
    );
  const own = await FolderStore.open({ disk, clock, random, folder: FOLDER });
  closers.unshift(() => own.close());
  // Moved, not copied: alone again, it would take back a board that the site has revoked.
  if (shared !== undefined)
    for await (const [key, value] of entriesOf(own, below(ROOT))) {
      await shared.swap(key, undefined, value);
      await own.swap(key, value, undefined);
    }
  return {
    except,
    handshake: noiseInitiator(token),
    registry: new Registry(shared ?? own, { clock, random, copy: shared && own }),
  };
}
