/** `tardi inspect`: what a firmware may touch, or what a newer one changes. */
import { changesBetween } from "../../../boards/toolchain/inspect/changes.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { checkDiagramFolder, inspectFile, overviewOfFile, writeDiagram } from "../../develop/inspect-file.ts";
import { note, print, printJson } from "../../terminal/output.ts";
import { changesText, inspectionText } from "./inspection-text.ts";

interface InspectOptions {
  readonly calls?: boolean;
  readonly revision?: string;
  readonly svg?: string;
  readonly json?: boolean;
}

export async function inspectCommand(
  { app, newer }: { readonly app: string; readonly newer?: string | undefined },
  { calls = false, svg, json, revision }: InspectOptions,
): Promise<void> {
  if (svg !== undefined && !/\.svg$/i.test(svg))
    throw new TardigradeError(
      "ARGUMENT",
      `--svg needs the name of an SVG file to write, such as app.svg, not ${svg}.`,
    );
  if (svg !== undefined) checkDiagramFolder(svg);
  if (newer === undefined) {
    const inspection = await inspectFile(app, revision);
    if (svg !== undefined) writeDiagram(svg, inspection);
    if (json) printJson(inspection);
    else print(inspectionText(inspection, { calls }));
  } else {
    // Only JSON and the call graph need more than the overview that a release carries.
    const before = await (json ? inspectFile : overviewOfFile)(app, revision, { mayHaveNone: true });
    const whole = json || calls ? await inspectFile(newer, revision) : undefined;
    const after = whole ?? (await overviewOfFile(newer, revision));
    if (svg !== undefined) writeDiagram(svg, after);
    const changes = changesBetween(before, after);
    if (json) printJson({ before, after, changes });
    else print(changesText({ before, after, changes }, whole?.entries));
  }
  if (svg !== undefined && !json) note(`Wrote the diagram to ${svg}.`);
}
