// The images, stages and attempts of one build, and its critical path. No DOM.
/** @import { Build } from "./api.js" */
/** @import { Image, Span, Stage } from "./records.js" */
import { Fields, Frames, readImage, readStage } from "./records.js";

export const UNFINISHED = ["waiting", "running", "publishing"];

export class BuildModel {
    /** In the stream of stages. */
    offset = 0;
    /** Milliseconds since the start of the build. */
    end = 0;
    isRunning = false;
    hasSucceeded = false;
    /** @type {Map<string, Image>} */
    images = new Map();
    /** @type {Map<string, Stage>} */
    stages = new Map();
    /** @type {Span[]} By start. */
    spans = [];
    /** @type {Set<Span>} The last first. */
    criticalPath = new Set();
    #frames = new Frames();

    /** @type {(chunk: Uint8Array) => void} */
    add(chunk) {
        this.offset += chunk.length;
        /** @type {Map<string, Fields>} Only the last entry of each stage is decoded. */
        const latest = new Map();
        this.#frames.add(chunk, (bytes, frame) => {
            const fields = Fields.ofFrame(bytes, frame);
            const key = fields.text(1);
            const image = key ? null : readImage(fields);
            if (key) latest.set(key, fields);
            if (image?.name) this.images.set(image.name, image);
        });
        for (const [key, fields] of latest) this.stages.set(key, readStage(key, fields));
    }

    /** @type {(build: Build) => void} */
    refresh(build) {
        this.isRunning = build.outcome === "running";
        this.hasSucceeded = build.outcome === "succeeded";
        this.spans = [...this.stages.values()].flatMap((stage) => stage.spans).sort((left, right) => left.start - right.start);
        this.end = this.spans.reduce((end, span) => Math.max(end, span.start, span.end), build.milliseconds);
        for (const span of this.spans) if (span.outcome === "open") span.end = this.end;
        // What a failure has stopped ends after it, and did not decide when the build ended.
        const decisive = this.spans.filter((span) => span.outcome !== "interrupted" || build.outcome !== "failed");
        /** @type {Span | undefined} */
        let span = decisive.reduce(
            (last, next) => (next.end > last.end || (next.end === last.end && next.outcome !== "open") ? next : last),
            decisive[0],
        );
        this.criticalPath = new Set();
        for (; span && !this.criticalPath.has(span); span = this.#predecessor(span)) this.criticalPath.add(span);
    }

    /**
     * Its last input, or its own earlier attempt if that ended later.
     * @type {(span: Span) => Span | undefined}
     */
    #predecessor(span) {
        const attempts = this.stages
            .get(span.predecessor)
            ?.spans.filter((other) => other.isPublication === span.followsPublication);
        // A cache hit within a shard may be reported after the start of the next stage.
        const input = attempts?.findLast((other) => other.start <= span.start) ?? attempts?.[0];
        const own = this.stages.get(span.stage)?.spans ?? [];
        const earlier = own[own.indexOf(span) - 1];
        return earlier && (!input || earlier.end > input.end) ? earlier : input;
    }

    /** @type {(stage: Stage) => string} */
    stateOf(stage) {
        return !this.isRunning && UNFINISHED.includes(stage.state) ? "stopped" : stage.state;
    }

    /**
     * The stages of a staged Dockerfile are named IMAGE/stage/NAME/STAGE.
     * @type {(stage: Stage) => string}
     */
    imageOf(stage) {
        if (stage.target) return stage.target;
        const image = stage.name.slice(0, stage.name.lastIndexOf("/"));
        return this.images.has(image) ? image : image.replace(/\/stage\/[^/ ]+(?= \[|$)/, "");
    }
}
