/** The installations in docs/examples from which `tardi init` can start a project. */
export const EXAMPLE_NAMES = ["brewery", "cold-chain", "energy", "irrigation"] as const;

/** The apps in firmware/apps from which it can start one. */
export const APP_EXAMPLE_NAMES = ["pump-group"] as const;

export type InstallationName = (typeof EXAMPLE_NAMES)[number];
export type AppExampleName = (typeof APP_EXAMPLE_NAMES)[number];
export type ExampleName = InstallationName | AppExampleName;

export function isAppExample(name: ExampleName): name is AppExampleName {
  return APP_EXAMPLE_NAMES.some((one) => one === name);
}
