/** What a preview of an alert rule returns. */
export interface Firing {
  readonly device: string;
  readonly sinceMs: number;
  readonly endedMs?: number;
  readonly summary: string;
}

export interface RulePreview {
  readonly devices: number;
  readonly checked: number;
  readonly fromMs: number;
  readonly count: number;
  readonly newest: readonly Firing[];
}
