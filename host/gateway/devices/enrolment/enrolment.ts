/** People's decisions on boards, brought to this node's links; and the alert that some wait. */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { requestError } from "../../../../protocols/error.ts";
import { dueWhile } from "../../../io/every.ts";
import type { EnrolmentService } from "../../../model/service/enrolment.ts";
import type { Feature } from "../../feature-api/feature.ts";
import type { SealedLinks } from "./sealed-links.ts";

export const enrolment: Feature<
  keyof EnrolmentService,
  { readonly sealedLinks: SealedLinks | undefined }
> = ({ monitor, ownership, sealedLinks: links }) => {
  const registry = (): SealedLinks["registry"] => {
    if (links !== undefined) return links.registry;
    throw requestError(
      "Enrolment is off, so this site accepts every board. Set enrolment.token to turn it on.",
    );
  };
  const look = async (): Promise<void> => {
    if (links === undefined) return;
    const boards = await links.registry.list();
    links.follow(boards);
    if (ownership.isSpokesman && boards.some(({ standing }) => standing === "waiting"))
      monitor.raise("enrolment", {
        code: "ENROLMENT_WAITING",
        message: "A new board is waiting to be accepted: `tardi enrol` lists it.",
      });
    else monitor.clear("enrolment");
  };
  return {
    name: "enrolment",
    dueMs: () => dueWhile(links !== undefined),
    // A store that does not answer has its own alert.
    tick: () => void look().catch(ignoring(OUTAGES, DISK_FAILURES)),
    answers: {
      enrolment: async () => ({
        isDemanded: links !== undefined,
        boards: (await links?.registry.list()) ?? [],
      }),
      decideEnrolment: async (decision, by) => registry().decide(decision, by).finally(look),
      addEnrolmentCode: async (digest) => registry().addCode(digest),
    },
  };
};
