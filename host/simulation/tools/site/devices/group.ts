/** The boards of one group at a simulated site. They share a signing key, and an RS-485 pair if their wiring has transceivers. */
import { Jumpers } from "../../../../../boards/parts/jumpers.ts";
import { Rs485 } from "../../../../../boards/parts/rs485.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import type { RolloutPolicy } from "../../../../model/service/rollouts.ts";
import { SharedLine } from "../../firmware/test-line.ts";
import type { Parts } from "../../firmware/wiring.ts";
import type { BoardOptions, SiteGroup } from "../device-types.ts";
import type { Surroundings } from "../surroundings.ts";
import type { Site } from "../types.ts";
import { type Board, drawSigningKey, loadApp, type SeatedOptions } from "./board.ts";

type GroupSite = Surroundings &
  Pick<Site, "gateway" | "request"> & {
    addBoard<Wired>(id: string, app: string | URL, options: SeatedOptions<Wired>): Promise<Board<Wired>>;
  };

export async function addGroup<Wired>(
  site: GroupSite,
  tag: string,
  app: string | URL,
  { size: givenSize, ...options }: BoardOptions<Wired> & { readonly size?: number },
): Promise<SiteGroup<Wired>> {
  const { clock } = site.world;
  const size =
    givenSize ?? (await clock.outside(() => loadApp(app, options.revision))).built.needs.group?.size;
  if (size !== 3 && size !== 5)
    throw new TardigradeError(
      "ARGUMENT",
      "A group has 3 or 5 boards. If its app has no `Group` yet, give that number as `size`.",
    );
  const random = site.random.fork(`group ${tag}`);
  const line = new SharedLine(clock, random);
  const key = drawSigningKey(random);
  const boards: Board<Wired>[] = [];
  for (let number = 1; number <= size; number += 1) {
    let detach = (): void => undefined;
    const seat = (board: Board<Wired>["virtual"], parts: Parts): void => {
      detach();
      for (const part of Object.values(parts)) {
        if (part instanceof Jumpers) part.number = number;
        if (part instanceof Rs485)
          detach = line.attach({ number, transceiver: part, target: { board }, clock });
      }
    };
    boards.push(await site.addBoard(`${tag}-${number}`, app, { ...options, group: { key, seat, boards } }));
  }
  const update = async (version: string | URL, other?: string | URL, hours?: RolloutPolicy["hours"]) => {
    for (const { id } of boards) {
      const tags = site.gateway.device(id)?.tags ?? [];
      if (!tags.includes(tag)) await site.request("device/note", { device: id, tags: [...tags, tag] });
    }
    await boards[0]?.rollOut(`tag:${tag}`, version, other, hours);
  };
  return { boards, line, update };
}
