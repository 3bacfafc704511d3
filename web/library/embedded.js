/**
 * The source of the worker, and the core as gzip in base64. scripts/build/pack-library sets them in the entries for
 * bundlers, because not every bundler copies the files that a library loads.
 * @type {{ worker: string, core: string } | undefined}
 */
export const embedded = undefined;
