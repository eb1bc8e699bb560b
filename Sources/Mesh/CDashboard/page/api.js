// Requests to the server, with the viewer's token. A cookie would also go to every other port of the host.
import { setText } from "./dom.js";

/**
 * @typedef {{id: string, owner: string, class: string, project: string, commit: string, repo: string, started: string,
 *   milliseconds: number, outcome: string, error?: string, built: number, cached: number, failed: number,
 *   activeStages: number, queuedStages: number, logTruncated: boolean, bestReplica: string, caller?: string, group?: string,
 *   job?: string, branch?: string,
 *   targets?: string[], tags?: string[], repository?: string, builds?: Build[], startMilliseconds?: number,
 *   needs?: string[]}} Build
 */

const TOKEN = "weft-token";
const TIMEOUT = 60_000;
/** `RecordChunk.bytesMax` */
const CHUNK_BYTES = 1 << 20;

/** @type {() => string} */
export const token = () => localStorage.getItem(TOKEN) ?? "";

/** @type {(text: string) => void} */
export const setToken = (text) => localStorage.setItem(TOKEN, text.replace(/[^!-~]/g, ""));

/** @type {(path: string, signal: AbortSignal, bearer?: string) => Promise<Uint8Array>} */
async function get(path, signal, bearer = token()) {
    const response = await fetch(`api/${path}`, {
        headers: { Authorization: `Bearer ${bearer}` },
        signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT)]),
    }).catch(() => {
        throw new Error(`${location.host} does not answer`);
    });
    const bytes = new Uint8Array(await response.arrayBuffer());
    signal.throwIfAborted();
    if (response.ok) return bytes;
    const message = new TextDecoder().decode(bytes.subarray(0, 500)).trim();
    if (response.status === 401 && bearer === token()) dispatchEvent(new ErrorEvent("unauthorized", { message }));
    throw new Error(message);
}

/** @type {<Value>(path: string, signal: AbortSignal, bearer?: string) => Promise<Value>} */
export async function getJSON(path, signal, bearer) {
    return JSON.parse(new TextDecoder().decode(await get(path, signal, bearer)));
}

/**
 * Passes the rest of a stream to `sink`. All replicas have the same bytes, so it continues on another if one fails.
 * @param {Build} build
 * @param {"stages" | "log"} stream
 * @param {{offset: number, add: (bytes: Uint8Array) => void}} sink
 * @param {AbortSignal} signal
 * @param {() => boolean} wantsMore is asked after each chunk.
 * @returns {Promise<void>}
 */
export async function readStream(build, stream, sink, signal, wantsMore = () => true) {
    for (;;) {
        /** @type {() => Promise<Uint8Array>} */
        const read = () => get(`builds/${build.id}/${build.bestReplica}/${stream}/${sink.offset}`, signal);
        const bytes = await read().catch(async () => {
            /** @type {Build} */
            const latest = await getJSON(`builds/${build.id}`, signal);
            build.bestReplica = latest.bestReplica;
            return read();
        });
        sink.add(bytes);
        if (!wantsMore() || bytes.length < CHUNK_BYTES) return;
    }
}

/** @type {Map<unknown, string>} */
const problems = new Map();

/** @type {(source: unknown, text: string) => void} */
export function report(source, text) {
    if (text) problems.set(source, text);
    else problems.delete(source);
    setText("problem", [...problems.values()][0] ?? "");
}

/** Repeats a task while the page is visible, until the task returns false. Failures are shown and retried. */
export class Poll {
    #interval;
    #page;
    #task;
    #current = new AbortController();

    /**
     * @param {number} interval in milliseconds.
     * @param {AbortSignal} page ends it for good.
     * @param {(signal: AbortSignal) => Promise<boolean>} task
     */
    constructor(interval, page, task) {
        this.#interval = interval;
        this.#page = page;
        this.#task = task;
        page.addEventListener("abort", () => report(this, ""));
    }

    /**
     * Abandons what an earlier call has begun.
     * @returns {Promise<void>}
     */
    async start() {
        this.#current.abort();
        this.#current = new AbortController();
        const signal = AbortSignal.any([this.#page, this.#current.signal]);
        while (!signal.aborted) {
            try {
                const continues = await this.#task(signal);
                report(this, "");
                if (!continues) return;
            } catch (error) {
                if (!signal.aborted) report(this, `Cannot update: ${error instanceof Error ? error.message : error}. Retrying.`);
            }
            // A hidden page gets no animation frames.
            await new Promise((resume) => setTimeout(() => requestAnimationFrame(resume), this.#interval));
        }
    }
}
