/** The limits of an export, apart from its code so that the command line starts quickly. */

/** Half of the readers that the database takes. */
export const EXPORT_THREADS_MAX = 8;
