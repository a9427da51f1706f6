/**
 * What must always hold in the outbox, the flash logs and updates. Only the build for tests and simulations
 * checks it, and assembly/README.md explains how.
 */

/** The ring's records lie one after the other inside the ring, and lead from its tail exactly to its head. */
export declare function outboxRecordsReachTheHead(holds: bool): void;
/** Within a boot, each number from the oldest to the newest is either a message or part of a drop record. */
export declare function outboxHasNoGap(holds: bool): void;
/** The cursor is at the first unsent message, and no message is sent before an older drop record. */
export declare function outboxSendsInOrder(holds: bool): void;
/** One header is intact while the other changes, so a reset at any moment finds one. */
export declare function outboxSurvivesAReset(holds: bool): void;

/** The sectors in use follow each other from the tail to the head, and the next record goes into the head. */
export declare function flashLogIsARing(holds: bool): void;
/** A record lies in one sector, and its kind and length fit into its label. */
export declare function flashRecordFits(holds: bool): void;
/** Only a sector that has been released is erased. */
export declare function flashErasesOnlyFreeSectors(holds: bool): void;
/** A sector is released once, after it has been used. */
export declare function flashReleasesOnlyUsedSectors(holds: bool): void;

/** The state changes only in the ways that update/update.ts allows. */
export declare function updateFollowsItsStates(holds: bool): void;
/** A download never writes over an image to which the board could still return. */
export declare function updateKeepsTheWayBack(holds: bool): void;
/** A download programs only pages of its image, and only after it has erased them. */
export declare function updateWritesErasedPages(holds: bool): void;
/** An image is installed only under a verified manifest, and after all of it has been written. */
export declare function updateInstallsOnlyCompleteImages(holds: bool): void;
/** An installed release is newer than the active one, and the lowest accepted sequence number never falls. */
export declare function updateNeverGoesBelowTheFloor(holds: bool): void;
