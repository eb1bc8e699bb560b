// The log of a build or of one stage: it follows new lines while its end is in view, and can be searched.
/** @import { Build } from "./api.js" */
/** @import { Stage } from "./records.js" */
import { Poll, readStream } from "./api.js";
import { byID, element, setText, typed } from "./dom.js";
import { counted, duration } from "./format.js";
import { VirtualList } from "./list.js";
import { LogStore } from "./logstore.js";
import { UNFINISHED } from "./model.js";

/** Between two chances for the page to react during a search. */
const SEARCH_LINES = 20_000;

export class LogView {
    #whole = new LogStore(null, 0);
    #store = this.#whole;
    #list = new VirtualList(byID("log"), 18, (index) => this.#row(index));
    #input = typed("find", HTMLInputElement);
    /** @type {Build | undefined} */
    #build;
    /** @type {Stage | undefined} */
    #stage;
    #match = -1;
    /** Counts up to end a search that is under way. */
    #search = 0;
    #poll;

    /** @param {AbortSignal} page */
    constructor(page) {
        this.#poll = new Poll(500, page, (signal) => this.#load(signal));
        byID("log").onkeydown = (event) => {
            const first = this.#list.move(event, this.#list.first);
            if (first !== null) this.#list.scrollTo(first);
        };
        byID("expand").onclick = () => {
            byID("expand").ariaPressed = `${byID("expand").ariaPressed === "false"}`;
        };
        this.#input.oninput = () => this.#resetSearch();
        byID("find-form").onsubmit = (event) => {
            event.preventDefault();
            this.#findNext();
        };
    }

    /** @type {(build: Build, stage: Stage | undefined) => void} */
    show(build, stage) {
        if (build.id !== this.#build?.id) this.#whole = new LogStore(null, 0);
        const isOther = build.id !== this.#build?.id || stage?.key !== this.#stage?.key;
        const resumes = build.outcome !== this.#build?.outcome;
        [this.#build, this.#stage] = [build, stage];
        if (isOther) {
            this.#list.setCount(0);
            this.#store = stage ? new LogStore(stage.key, stage.logStart) : this.#whole;
            this.#resetSearch();
            setText("log-status", "loading…");
        }
        if (isOther || resumes) this.#poll.start();
    }

    /** @type {(signal: AbortSignal) => Promise<boolean>} */
    async #load(signal) {
        const [build, stage, store] = [this.#build, this.#stage, this.#store];
        if (!build) return false;
        const end = stage && stage.logEnd > 0 && !UNFINISHED.includes(stage.state) ? stage.logEnd : Infinity;
        if (store.offset < end) {
            await readStream(build, "log", store, signal, () => {
                this.#list.setCount(store.count, true);
                return store.offset < end;
            });
        }
        signal.throwIfAborted();
        setText(
            "log-status",
            counted(store.count, "line") + (build.logTruncated ? "; the log was too large, and lines are missing" : ""),
        );
        return build.outcome === "running";
    }

    /** @type {(index: number) => HTMLElement} */
    #row(index) {
        const [text, { stage, milliseconds, isError }] = [this.#store.text(index), this.#store.origin(index)];
        const tone = !stage ? "warning" : isError && text.startsWith("Error: ") ? "bad" : "";
        return element(
            "div",
            index === this.#match ? "line match" : "line",
            element("span", "time muted", duration(milliseconds)),
            this.#stage || !stage ? "" : element("span", "source", stage),
            element("span", `text ${tone}`, text),
        );
    }

    /** @returns {void} */
    #resetSearch() {
        this.#search++;
        this.#match = -1;
        this.#input.setCustomValidity("");
        this.#list.draw();
    }

    /** @returns {Promise<void>} */
    async #findNext() {
        const [search, wanted, count] = [++this.#search, this.#input.value.toLowerCase(), this.#store.count];
        if (!wanted) return;
        for (let step = 1; step <= count; step++) {
            if (step % SEARCH_LINES === 0) await new Promise((resume) => setTimeout(resume));
            if (search !== this.#search) return;
            const index = (this.#match + step) % count;
            if (!this.#store.text(index).toLowerCase().includes(wanted)) continue;
            this.#match = index;
            this.#input.setCustomValidity("");
            return this.#list.scrollTo(index - (this.#list.pageRows >> 1));
        }
        this.#input.setCustomValidity("No line contains this.");
        this.#input.reportValidity();
    }
}
