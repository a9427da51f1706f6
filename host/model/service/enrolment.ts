/** Which boards belong to a site that demands enrolment. */
export const STANDINGS = ["waiting", "accepted", "revoked"] as const;

export interface Enrolled {
  readonly device: string;
  /** Its public key. */
  readonly key: string;
  readonly standing: (typeof STANDINGS)[number];
  readonly sinceMs: number;
  /** A person, or "code". */
  readonly by?: string;
}

export interface EnrolmentDecision {
  readonly device: string;
  readonly standing: "accepted" | "revoked";
  /** Its beginning. Needed where several boards have the name. */
  readonly key?: string;
}

export interface EnrolmentService {
  enrolment(): Promise<{ readonly isDemanded: boolean; readonly boards: readonly Enrolled[] }>;
  /** Rejects with REQUEST_INVALID. Other nodes follow within ten seconds. */
  decideEnrolment(decision: EnrolmentDecision, by: string): Promise<Enrolled>;
  /** The SHA-256 of a code that admits one board, within a week. */
  addEnrolmentCode(digest: string): Promise<void>;
}
