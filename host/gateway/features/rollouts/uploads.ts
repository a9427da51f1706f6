/**
 * Releases on `bridge/request/<verb>`. A file is larger than a request, so it comes in parts.
 */
import { RELEASE_BYTES_MAX } from "../../../../protocols/manifest.ts";
import type { FieldsOf } from "../../bridge/requests.ts";
import { must } from "./policy.ts";
import type { RolloutService } from "./types.ts";

/** Unfinished ones; one more takes the place of the oldest. */
const UPLOADS_MAX = 4;

export class RolloutBridge {
  readonly #service: RolloutService;
  readonly #uploads = new Map<string, string>();

  constructor(service: RolloutService) {
    this.#service = service;
  }

  part({ upload, offset: given, base64 }: FieldsOf<"release/part">): object {
    const offset = given ?? 0;
    const before = this.#uploads.get(upload) ?? "";
    must(
      offset <= before.length,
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
    return {};
  }

  add({ upload }: FieldsOf<"release/add">): Promise<unknown> {
    const bytes = this.#uploads.get(upload);
    must(bytes !== undefined, "The gateway has no part of that file; upload it again from the beginning.");
    this.#uploads.delete(upload);
    return this.#service.addRelease(Uint8Array.from(bytes, (char) => char.charCodeAt(0)));
  }
}
