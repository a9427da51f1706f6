/** `tardi build --sdk`: writes C sources for another program's build. */
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { buildCoreComponent } from "../../../boards/toolchain/component/core-component.ts";
import { withBill, writeComponent } from "../../../boards/toolchain/component/files.ts";
import { sdkNamed } from "../../../boards/toolchain/component/sdks.ts";
import { readPublicKey } from "../../../boards/toolchain/release/keys.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { note, print, printJson, yellow } from "../../terminal/output.ts";

export interface ComponentOptions {
  readonly sdk: string;
  readonly out?: string;
  readonly mqtt?: boolean;
  readonly trust?: string;
  readonly json?: boolean;
}

export async function componentCommand(path: string, options: ComponentOptions): Promise<void> {
  const { sdk, out, json } = checked(options);
  const key = options.trust === undefined ? undefined : readPublicKey(options.trust);
  const { app, files: sources } = await buildAppComponent(path, sdk, {
    usesMqtt: options.mqtt === true,
    key,
  });
  const files = withBill(
    sources,
    app.manifest,
    app.siteFiles?.map(([file]) => file),
  );
  await writeComponent(out, files);
  const { manifest, warnings } = app;
  if (json)
    return printJson({
      sdk,
      name: manifest.name,
      version: manifest.version,
      warnings,
      out,
      files: [...files.keys()],
    });
  for (const warning of warnings) note(`${yellow("warning")} ${warning}`);
  print(`${manifest.name} ${manifest.version} for ${sdk}`);
  print(`written to ${out}; include/tardigrade.h says how to start it`);
  if (key !== undefined)
    print("It takes signed app updates on a Cortex-M3 or later and on RISC-V, but not on Xtensa chips.");
}

export async function coreCommand(options: ComponentOptions): Promise<void> {
  const { sdk, out, json } = checked(options);
  if (options.mqtt) throw new TardigradeError("ARGUMENT", "--mqtt is for an app. The core has no link.");
  if (options.trust) throw new TardigradeError("ARGUMENT", "--trust is for an app. The core has no updates.");
  const files = withBill(await buildCoreComponent(sdk));
  await writeComponent(out, files);
  if (json) return printJson({ sdk, out, files: [...files.keys()] });
  print(`the core for ${sdk}`);
  print(`written to ${out}; include/tardigrade-core.h says how to use it`);
}

function checked({ sdk, out, json }: ComponentOptions) {
  if (out === undefined)
    throw new TardigradeError("ARGUMENT", "--sdk needs a folder for the component, such as --out tardigrade");
  return { sdk: sdkNamed(sdk), out, json };
}
