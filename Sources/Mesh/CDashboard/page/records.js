// Decodes the streams of a build record; the tags are those of RecordEntries.swift. Any client may have written the bytes.
import { plain } from "./format.js";

/**
 * @typedef {{stage: string, outcome: string, isPublication: boolean, node: string, start: number, end: number, wait: number,
 *   predecessor: string, followsPublication: boolean}} Span
 * @typedef {{key: string, name: string, instruction: string, place: string, digest: string, node: string, hit: string,
 *   missReason: string, state: string, attempts: number, wait: number, run: number, publish: number, bytes: number,
 *   spans: Span[], logStart: number, logEnd: number, target?: string}} Stage
 * @typedef {{name: string, needs: string[]}} Image
 */

const STATES = ["", "waiting", "running", "built", "publishing", "published", "cached", "failed", "stopped"];
const OUTCOMES = ["", "open", "succeeded", "failed", "interrupted"];
const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });
const LENGTH_BYTES = 3;

/** @type {(bytes: Uint8Array, start: number, end: number) => string} */
export const decode = (bytes, start, end) => (start < end ? UTF8.decode(bytes.subarray(start, end)) : "");

/** A protobuf message, whose fields must be asked for in the order of their tags. */
export class Fields {
    /** The bytes of the last field that was found. */
    start = 0;
    end = 0;
    #value = 0;
    #position;
    #limit;

    /**
     * @param {Uint8Array} bytes
     * @param {number} start
     * @param {number} limit
     */
    constructor(bytes, start, limit) {
        this.bytes = bytes;
        this.#position = start;
        this.#limit = limit;
    }

    /** @type {(bytes: Uint8Array, frame: number) => Fields} */
    static ofFrame(bytes, frame) {
        return new Fields(bytes, frame + LENGTH_BYTES, frameEnd(bytes, frame));
    }

    /** @type {() => number} */
    #varint() {
        let value = 0;
        for (let scale = 1; this.#position < this.#limit && scale < 2 ** 64; scale *= 128) {
            const byte = this.bytes[this.#position++];
            value += (byte & 127) * scale;
            if (byte < 128) break;
        }
        return value;
    }

    /** @type {(tag: number) => boolean} */
    find(tag) {
        while (this.#position < this.#limit) {
            const before = this.#position;
            const key = this.#varint();
            if (key >>> 3 > tag) {
                this.#position = before;
                break;
            }
            this.#value = this.#varint();
            this.start = this.#position;
            if ((key & 7) === 2) this.#position = Math.min(this.#limit, this.#position + this.#value);
            this.end = this.#position;
            if (key >>> 3 === tag) return true;
        }
        this.start = this.end;
        return false;
    }

    /** @type {(tag: number) => number} */
    number(tag) {
        return this.find(tag) ? this.#value : 0;
    }

    /** @type {(tag: number) => string} */
    text(tag) {
        return this.find(tag) ? decode(this.bytes, this.start, this.end) : "";
    }
}

/** @type {(bytes: Uint8Array, frame: number) => number} */
const frameEnd = (bytes, frame) => frame + LENGTH_BYTES + ((bytes[frame] << 16) | (bytes[frame + 1] << 8) | bytes[frame + 2]);

/** Finds the entries in a stream that arrives in chunks of any size. */
export class Frames {
    #rest = new Uint8Array();

    /** @type {(chunk: Uint8Array, take: (bytes: Uint8Array, frame: number) => void) => void} */
    add(chunk, take) {
        const bytes = new Uint8Array(this.#rest.length + chunk.length);
        bytes.set(this.#rest);
        bytes.set(chunk, this.#rest.length);
        let frame = 0;
        for (let end = frameEnd(bytes, 0); end <= bytes.length; end = frameEnd(bytes, frame)) {
            // A power failure may leave zeros.
            if (end > frame + LENGTH_BYTES) take(bytes, frame);
            frame = end;
        }
        this.#rest = bytes.slice(frame);
    }
}

/** @type {(stage: string, fields: Fields) => Span} */
const readSpan = (stage, fields) => ({
    stage,
    outcome: OUTCOMES[fields.number(1)] || "interrupted",
    isPublication: fields.number(2) > 0,
    node: plain(fields.text(3)),
    start: fields.number(4),
    end: fields.number(5),
    wait: fields.number(6),
    predecessor: fields.text(7),
    followsPublication: fields.number(8) > 0,
});

/**
 * Reads what follows the name, which is `key`.
 * @type {(key: string, fields: Fields) => Stage}
 */
export function readStage(key, fields) {
    const [instruction, place, digest, node, hit, missReason] = [2, 3, 4, 5, 6, 7].map((tag) => plain(fields.text(tag)));
    const [state, attempts, wait, run, publish, bytes] = [9, 10, 12, 13, 14, 15].map((tag) => fields.number(tag));
    const spans = [];
    while (fields.find(16)) spans.push(readSpan(key, new Fields(fields.bytes, fields.start, fields.end)));
    return {
        key,
        name: plain(key),
        instruction,
        place,
        digest,
        node,
        hit,
        missReason,
        state: STATES[state] || "unknown",
        attempts,
        wait,
        run,
        publish,
        bytes,
        spans,
        logStart: fields.number(17),
        logEnd: fields.number(18),
    };
}

/** @type {(fields: Fields) => Image} */
export function readImage(fields) {
    const name = plain(fields.text(100));
    const needs = new Set();
    while (fields.find(101)) needs.add(plain(decode(fields.bytes, fields.start, fields.end)));
    return { name, needs: [...needs] };
}
