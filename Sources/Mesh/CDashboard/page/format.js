// Numbers, times and untrusted text as the page shows them.
/** @import { Build } from "./api.js" */

/** @type {(milliseconds: number) => string} */
export function duration(milliseconds) {
    const seconds = Math.floor(milliseconds / 1000);
    if (seconds === 0) return `${Math.round(milliseconds)}ms`;
    if (seconds < 60) return `${(Math.floor(milliseconds / 100) / 10).toFixed(1)}s`;
    const minutes = Math.floor(seconds / 60);
    return minutes < 60 ? `${minutes}m${seconds % 60}s` : `${Math.floor(minutes / 60)}h${minutes % 60}m`;
}

/** @type {(bytes: number) => string} */
export function size(bytes) {
    const power = Math.min(4, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
    return `${(bytes / 1024 ** power).toFixed(power ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

const DATE = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });

/** @type {(time: string | number) => string} */
export const date = (time) => DATE.format(new Date(time));

/** @type {(count: number, noun: string) => string} */
export const counted = (count, noun) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;

/** @type {(build: Build) => string} */
export const stateOf = (build) => (build.queuedStages > 0 && build.activeStages === 0 ? "queued" : build.outcome);

/** @type {(build: Build, onlyPublished?: number) => string} */
export function stageCounts({ built, cached, failed, activeStages: running, queuedStages: queued }, onlyPublished = 0) {
    return Object.entries({ built, "only published": onlyPublished, cached, failed, running, queued })
        .filter(([, count]) => count > 0)
        .map(([word, count]) => `${count.toLocaleString("en")} ${word}`)
        .join(", ");
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: ECMA-48 sequences begin with one.
const ESCAPES = /\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*|[ -/]*[0-~])/g;
const CONTROLS = /(?![\t\n])[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/**
 * Without colors, control characters, and what turns the direction of writing.
 * @type {(text: string) => string}
 */
export const plain = (text) => text.replace(ESCAPES, "").replace(CONTROLS, "");

/**
 * The project; for a server's build, the name of its repository and its first targets.
 * @type {(build: Build) => string}
 */
export function titleOf({ project, targets, repository = "" }) {
    if (!targets) return project;
    const name = repository
        .split(/[#?]/)[0]
        .split(/[/:]/)
        .findLast(Boolean)
        ?.replace(/\.git$/, "");
    return (
        (name ? `${name} · ` : "") +
        targets.slice(0, 2).join(", ") +
        (targets.length > 2 ? ` and ${targets.length - 2} more` : "")
    );
}
