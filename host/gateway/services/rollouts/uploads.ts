/** Release files that arrive over MQTT. A file is larger than a request, so it comes in parts. */
import { RELEASE_BYTES_MAX } from "../../../../protocols/manifest.ts";
import type { RolloutService } from "../../../model/service/rollouts.ts";
import { must } from "./policy.ts";
import { refusal } from "./refusals.ts";

/** Unfinished ones; one more takes the place of the oldest. */
const UPLOADS_MAX = 4;

const UPLOADS = new WeakMap<RolloutService, Uploads>();

/** Returns the unfinished uploads of one gateway. */
export function uploadsOf(service: RolloutService): Uploads {
  const uploads = UPLOADS.get(service) ?? new Uploads();
  UPLOADS.set(service, uploads);
  return uploads;
}

class Uploads {
  readonly #uploads = new Map<string, string>();

  add(upload: string, offset: number, base64: string): void {
    const before = this.#uploads.get(upload) ?? "";
    if (offset > before.length)
      throw refusal(
        "UPLOAD_INCOMPLETE",
        "A part of the release file is missing; upload the file again from the beginning.",
      );
    must(
      /^[A-Za-z0-9+/]*={0,2}$/.test(base64) && base64.length % 4 === 0,
      'The field "base64" must contain the bytes of this part of the file.',
    );
    const part = atob(base64);
    must(offset + part.length <= RELEASE_BYTES_MAX, `A release can have at most ${RELEASE_BYTES_MAX} bytes.`);
    this.#uploads.set(upload, before.slice(0, offset) + part + before.slice(offset + part.length));
    for (const oldest of this.#uploads.keys())
      if (this.#uploads.size > UPLOADS_MAX) this.#uploads.delete(oldest);
  }

  take(upload: string): Uint8Array {
    const bytes = this.#uploads.get(upload);
    if (bytes === undefined)
      throw refusal(
        "UPLOAD_INCOMPLETE",
        "The gateway has no part of that file; upload it again from the beginning.",
      );
    this.#uploads.delete(upload);
    return Uint8Array.from(bytes, (char) => char.charCodeAt(0));
  }
}
