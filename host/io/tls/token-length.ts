/** The shortest secret that the members of a group may share. */

/** It is not stretched, so it has to be random. */
export const GROUP_TOKEN_CHARS_MIN = 32;
