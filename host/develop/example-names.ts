/** The installations in docs/examples from which `tardi init` can start a project. */
export const EXAMPLE_NAMES = ["brewery", "cold-chain", "energy", "irrigation"] as const;

/** The apps in firmware/apps from which it can start one, and their boards. */
export const APP_EXAMPLE_BOARDS = { "pump-group": "pico", "tank-sensor": "esp32-c3" } as const;
export const APP_EXAMPLE_NAMES = Object.keys(APP_EXAMPLE_BOARDS) as readonly AppExampleName[];

export type InstallationName = (typeof EXAMPLE_NAMES)[number];
export type AppExampleName = keyof typeof APP_EXAMPLE_BOARDS;
export type ExampleName = InstallationName | AppExampleName;

export function isAppExample(name: ExampleName): name is AppExampleName {
  return APP_EXAMPLE_NAMES.some((one) => one === name);
}
