/** `tardi doctor`: prints what could keep a gateway or a build from working on this machine. */
import type { configOf } from "../config/config-file.ts";
import { examine } from "../server/doctor/doctor.ts";
import { green, print, printJson, red, table, yellow } from "../terminal/output.ts";

/** Exit code: 1 when a check failed. */
export async function doctorCommand(
  { config, source, warning }: ReturnType<typeof configOf>,
  json: boolean,
): Promise<number> {
  const findings = await examine(config, source, warning);
  if (json) printJson(findings);
  else {
    const mark = { ok: green("ok"), warning: yellow("warning"), failed: red("failed") };
    print(
      table(
        ["check", "", "found", "what to do"],
        findings.map((row) => [row.check, mark[row.state], row.detail, row.advice]),
      ),
    );
  }
  return findings.some((row) => row.state === "failed") ? 1 : 0;
}
