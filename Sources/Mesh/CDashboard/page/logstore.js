// The lines of a log, kept as the bytes that arrived. A line is decoded when it is shown or searched.
import { plain } from "./format.js";
import { decode, Fields, Frames } from "./records.js";

const NEWLINE = 10;
/** Above what a client records, unless nearly all its lines are empty. */
const LINES_MAX = 8_000_000;

export class LogStore {
    #frames = new Frames();
    #stage;
    /** @type {Uint8Array[]} By line, as the next two. */
    #buffers = [];
    /** @type {number[]} */
    #entries = [];
    /** @type {number[]} */
    #starts = [];

    /**
     * @param {string | null} stage whose lines are kept; null for all.
     * @param {number} offset of the first entry to be read.
     */
    constructor(stage, offset) {
        this.#stage = stage === null ? null : new TextEncoder().encode(stage);
        this.offset = offset;
    }

    /** @returns {number} */
    get count() {
        return this.#starts.length;
    }

    /** @type {(chunk: Uint8Array) => void} */
    add(chunk) {
        this.offset += chunk.length;
        this.#frames.add(chunk, (bytes, frame) => {
            const fields = Fields.ofFrame(bytes, frame);
            if (!this.#wants(fields)) return;
            fields.find(2);
            let position = fields.start;
            while (this.count < LINES_MAX) {
                this.#buffers.push(bytes);
                this.#entries.push(frame);
                this.#starts.push(position);
                position = lineEnd(bytes, position, fields.end) + 1;
                if (position >= fields.end) break;
            }
        });
    }

    /** @type {(fields: Fields) => boolean} */
    #wants(fields) {
        if (!this.#stage) return true;
        fields.find(1);
        return (
            fields.end - fields.start === this.#stage.length &&
            this.#stage.every((byte, index) => byte === fields.bytes[fields.start + index])
        );
    }

    /** @type {(index: number) => string} */
    text(index) {
        const [bytes, start] = [this.#buffers[index], this.#starts[index]];
        const fields = Fields.ofFrame(bytes, this.#entries[index]);
        const text = fields.find(2) ? decode(bytes, start, lineEnd(bytes, start, fields.end)) : "";
        // As in a terminal, a carriage return overwrites what came before.
        return plain(text.includes("\r") ? (text.split("\r").findLast(Boolean) ?? "") : text);
    }

    /** @type {(index: number) => {stage: string, milliseconds: number, isError: boolean}} */
    origin(index) {
        const fields = Fields.ofFrame(this.#buffers[index], this.#entries[index]);
        return {
            stage: plain(fields.text(1)).replaceAll("\n", " "),
            milliseconds: fields.number(3),
            isError: fields.number(4) > 0,
        };
    }
}

/** @type {(bytes: Uint8Array, start: number, limit: number) => number} */
function lineEnd(bytes, start, limit) {
    let end = start;
    while (end < limit && bytes[end] !== NEWLINE) end++;
    return end;
}
