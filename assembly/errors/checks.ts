/** The switch for the checks of invariants. assembly/README.md explains how to write one. */
/// <reference path="./checks-setting.d.ts" />

/** It is true only in the builds for tests and simulations. Other builds compile nothing that it guards. */
export const IS_CHECKED: bool = isDefined(CHECK_INVARIANTS);
