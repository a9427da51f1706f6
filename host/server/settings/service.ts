/** The settings as the HTTP API asks for them. */

import type { ConfigService } from "../../api/config-service.ts";
import { type ConfigPlace, openConfig } from "../../config/config-file.ts";
import { type Author, inForce, shownVersion } from "../../config/versions.ts";
import { readVersions } from "../../config/versions-file.ts";
import { systemClock } from "../../io/clock.ts";
import { checkSecrets, type Edited, editSettings, rollBack, settingsOf } from "./edit.ts";
import { differencesIn, shownDifference } from "./file-edits.ts";
import { isLive } from "./live.ts";
import { type ReviewedGateway, reviewOf } from "./review/review.ts";
import { ruleWarnings } from "./rule-warnings.ts";

export function configService(place: ConfigPlace, gateway: ReviewedGateway): ConfigService {
  const author = (who: string): Author => ({ who, via: "http", timeMs: systemClock().wallMs() });
  const current = (data: string): number => inForce(readVersions(data)).number;
  const answer = (data: string, { version, isLive: isApplied }: Edited) =>
    version === undefined
      ? { version: current(data), applied: "already" as const }
      : { version: version.number, applied: isApplied ? ("live" as const) : ("restart" as const) };
  return {
    settings: (key) => {
      const file = openConfig(place);
      const differences = key === undefined && file.isTracked ? differencesIn(file).map(shownDifference) : [];
      return {
        version: current(file.data),
        settings: settingsOf(file, key).map((one) => ({ ...one, isLive: isLive([one]) })),
        ...(differences.length > 0 && { differences }),
      };
    },
    versions: () => {
      const { data } = openConfig(place);
      const all = readVersions(data);
      return {
        version: inForce(all).number,
        versions: all.versions
          .toReversed()
          .map((one) => ({ ...shownVersion(one), isLive: isLive(one.changes) })),
      };
    },
    edit: async ({ isConfirmed, ...change }, who) => {
      const file = openConfig(place);
      const set = checkSecrets(file, change.set ?? {});
      const edited = await editSettings(
        file,
        { ...change, set },
        author(who),
        reviewOf(file, gateway, { isConfirmed }),
      );
      const warnings = [...(await ruleWarnings(file, Object.keys(set), gateway.devices))];
      return { ...answer(file.data, edited), ...(warnings.length > 0 && { warnings }) };
    },
    rollBack: async ({ version, isConfirmed }, who) => {
      const file = openConfig(place);
      const review = reviewOf(file, gateway, { isConfirmed, isRollback: true });
      return answer(file.data, await rollBack(file, version, author(who), review));
    },
  };
}
