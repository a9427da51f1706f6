/** Finds devices across sites, with their values and what those mean. */

import { type Static, Type } from "typebox";
import { DeviceId, fields, oneOf, Tag } from "../../model/operations/schema-parts.ts";
import type { MetricSummary } from "../../model/service/devices.ts";
import { tagOf } from "../../model/tags.ts";
import type { Query } from "../storage/database.ts";
import { wordsOf } from "../storage/messages.ts";
import type { FleetDevice } from "../types.ts";
import { withOtherNames } from "./metric-names.ts";
import { IS_ALLOWED, IS_SILENT, msOf, type Sites } from "./queries.ts";

const text = (description: string, maxLength = 200) => Type.Optional(Type.String({ maxLength, description }));

export const DeviceSearch = fields({
  text: text("Only devices that have a word beginning with each of these"),
  id: Type.Optional(DeviceId),
  ids: text("Only these devices, as SITE/DEVICE with commas between them", 8000),
  tag: Type.Optional(Tag),
  sort: text("Only devices with this metric, sorted by its newest value"),
  order: Type.Optional(oneOf(["highest", "lowest"])),
  limit: Type.Optional(Type.Integer({ minimum: 1, maximum: 1000, description: "The default is 50" })),
});

/** The status of a row of fleet.devices, with its newest states. */
export const STATUS = "status - 'corrections' || jsonb_strip_nulls(jsonb_build_object('reported', states))";

const MATCHES = `${IS_ALLOWED} and presence <> 'removed' and ($3::text is null or device = $3)
  and ($4::text is null or status->'tags' ? $4)
  and not exists (select from unnest($2::text[]) wanted where strpos(' ' || array_to_string(words, ' '), ' ' || wanted) = 0)`;
/** Each way to find devices enters another index, with its own value in $5. */
const WAYS = {
  ids: `select d.*, 0 as rank from string_to_array($5, ',') ids, unnest(ids) id
    join fleet.devices d on site = split_part(id, '/', 1) and device = split_part(id, '/', 2) where ${MATCHES}`,
  sort: (
    sign: string,
  ) => `select d.*, ${sign}value as rank from fleet.latest join fleet.devices d using (site, device)
    where metric = any($5::text[]) and ${MATCHES} order by rank, site, device`,
  word: `select d.*, 0 as rank from (select * from fleet.device_words where word >= $5 and word < $5 || chr(1114111)
      and ${IS_ALLOWED} order by word, site, device) w,
    lateral (select * from fleet.devices where site = w.site and device = w.device and ${MATCHES} limit 1) d
    order by w.word, w.site, w.device`,
  all: `select *, 0 as rank from fleet.devices where $5::text is null and ${MATCHES} order by site, device`,
};

export async function findDevices(
  query: Query,
  sites: Sites,
  search: Static<typeof DeviceSearch>,
): Promise<FleetDevice[]> {
  const { text = "", id = null, ids, tag, sort, order, limit = 50 } = search;
  // The index is entered by the word that is likely to be the rarest: a number, or else the longest.
  const rarity = (word: string): number => word.length + (/\d/.test(word) ? 100 : 0);
  const words = wordsOf(text).sort((a, b) => rarity(b) - rarity(a));
  const ways = [
    [ids, WAYS.ids],
    [sort && (await withOtherNames(query, [sort])), WAYS.sort(order === "lowest" ? "" : "-")],
    [words[0], WAYS.word],
  ];
  const [key, found] = ways.find(([given]) => given) ?? [null, WAYS.all];
  const rows = await query<FleetDevice & { status: { meanings?: MetricSummary[] } }>(
    `select distinct on (rank, site, device) site, device as id, ${STATUS} as status,
       case when ${IS_SILENT} then 'unknown' else presence end as state,
       (select coalesce(json_agg(json_strip_nulls(json_build_object('name', metric, 'unit', unit, 'value', value,
          'timeMs', ${msOf("time")})) order by metric), '[]')
        from fleet.latest l where l.site = d.site and l.device = d.device) as metrics
     from (${found} limit $6) d join fleet.sites using (site) order by rank, site, device`,
    [sites, words, id, tag === undefined ? null : tagOf(tag), key, limit],
  );
  return rows.map(({ status: { meanings, ...status }, metrics, ...row }) => ({
    ...status,
    ...row,
    metrics: metrics.map((metric) => ({ ...meanings?.find(({ name }) => name === metric.name), ...metric })),
  }));
}
