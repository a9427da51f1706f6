/** The installations in docs/examples from which `tardi init` can start a project. */
export const EXAMPLE_NAMES = ["brewery", "cold-chain", "energy", "irrigation"] as const;

export type ExampleName = (typeof EXAMPLE_NAMES)[number];
