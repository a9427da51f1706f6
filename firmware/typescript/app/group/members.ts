/**
 * Tells the gateway who is in the group (host/model/board-groups.ts), and keeps an update from restarting a board that the
 * group cannot spare. The gateway asks a board that holds its update back to hand the duty over.
 */
import * as sdk from "tardigrade/firmware";
import { countRun, groupOrigin, groupRoles, handOverDuty } from "../../library/primitives";
import { onRequest } from "../requests.ts";
import { claimName } from "../shadow-entry.ts";
import { HAS_DUTY, HAS_MAJORITY, HAS_VOTE, has } from "./summary.ts";

/** As in firmware/sdk/group/member.ts. */
const AWAY = 0;
const NEW = 1;
const VOTER = 2;
const READY = 3;
const HOLDER = 4;
const FAULTY = 5;
/** As in protocols/app-data.ts. */
const HAND_OVER_REQUEST = 8;

const text = new sdk.Text(48);

export class Members {
  private readonly state: sdk.StateText;
  private isNeeded = false;

  constructor(
    name: string,
    private readonly size: number,
    private readonly number: number,
  ) {
    const stateName = `${name}-members`;
    if (text.clear().text(name).length > 16) throw new RangeError("A group's name can have 16 bytes.");
    claimName(stateName);
    this.state = sdk.stateText(stateName, "");
    onRequest(HAND_OVER_REQUEST, 0, () => {
      handOverDuty();
    });
  }

  report(hasDuty: boolean): void {
    const roles = groupRoles();
    let votes = 0;
    let isReady = false;
    let isServed = false;
    text
      .clear()
      .hex(groupOrigin() >>> 0, 8)
      .text("/")
      .int(this.number);
    for (let at = 0; at < this.size; at += 1) {
      const role = (roles >> (3 * at)) & 7;
      if (role >= VOTER && role !== FAULTY) votes += 1;
      if (role === READY) isReady = true;
      if (role === HOLDER) isServed = true;
      if (role === AWAY) text.text(" away");
      else if (role === NEW) text.text(" new");
      else if (role === FAULTY) text.text(" faulty");
      else if (role === VOTER) text.text(hasDuty ? " voter" : " member");
      else text.text(role === READY ? " ready" : " duty");
    }
    this.state.report(text);
    // While the duty moves, its next board may still need this one's vote.
    const needsVote = votes <= (this.size >> 1) + 1 || (isReady && !isServed);
    const isNeeded = has(HAS_DUTY) || (has(HAS_VOTE) && has(HAS_MAJORITY) && needsVote);
    if (isNeeded !== this.isNeeded) countRun(isNeeded ? 1 : -1);
    this.isNeeded = isNeeded;
  }
}
