/**
 * Fails a test with one line for each finding of a simulation's judge. The hunt compares those lines with
 * test/known-failures.md, whereas `expect` would shorten them.
 */
export function expectNoFindings(findings: readonly string[]): void {
  if (findings.length > 0) throw new Error(findings.join("\n"));
}
