// The images of a build, each to the right of those that it needs.
/** @import { BuildModel } from "./model.js" */
/** @import { Image } from "./records.js" */
import { badge, byID, element, update } from "./dom.js";

const SVG = "http://www.w3.org/2000/svg";
const BOX = { width: 190, height: 44 };
const PITCH = { x: 260, y: 54 };
/** An image has the first of these that one of its stages has. */
const STATES = ["failed", "running", "publishing", "waiting", "stopped", "built", "cached"];

/** @type {(images: Map<string, Image>) => Map<string, {x: number, y: number}>} */
function layOut(images) {
    const edges = [...images.values()].flatMap((image) => image.needs.map((need) => ({ need, image })));
    const dependents = Map.groupBy(edges, (edge) => edge.need);
    const unplaced = new Map([...images.values()].map((image) => [image, image.needs.length]));
    /** @type {Map<string, {x: number, y: number}>} */
    const places = new Map();
    let column = [...images.values()].filter((image) => image.needs.length === 0);
    for (let x = 0; column.length > 0; x += PITCH.x) {
        // At the mean height of its inputs where there is room, which keeps edges short.
        const wanted = column.map(({ name, needs }) => ({
            name,
            y: needs.reduce((sum, need) => sum + (places.get(need)?.y ?? 0) / needs.length, 0),
        }));
        let y = -PITCH.y;
        for (const image of wanted.sort((left, right) => left.y - right.y)) {
            y = Math.max(y + PITCH.y, Math.round(image.y));
            places.set(image.name, { x, y });
        }
        column = column
            .flatMap(({ name }) => dependents.get(name) ?? [])
            .flatMap(({ image }) => {
                unplaced.set(image, (unplaced.get(image) ?? 0) - 1);
                return unplaced.get(image) === 0 ? [image] : [];
            });
    }
    return places;
}

export class ImageGraph {
    #view = byID("graph");
    /** @type {Map<string, HTMLElement>} */
    #boxes = new Map();
    #imageCount = -1;
    #model;
    #choose;

    /**
     * @param {BuildModel} model
     * @param {(image: string) => void} choose
     */
    constructor(model, choose) {
        this.#model = model;
        this.#choose = choose;
    }

    /** @returns {void} */
    draw() {
        if (this.#view.hidden) return;
        const model = this.#model;
        if (this.#imageCount !== model.images.size) this.#build();
        const stages = Map.groupBy(model.stages.values(), (stage) => model.imageOf(stage));
        for (const [name, box] of this.#boxes) {
            const own = (stages.get(name) ?? []).map((stage) => model.stateOf(stage));
            let state =
                STATES.find((each) => own.includes(each) || (each === "built" && own.includes("published"))) ?? "not started";
            // Its last stage so far is not in the repo, so more is to come.
            const last = stages.get(name)?.at(-1);
            if (["built", "cached"].includes(state) && last?.state !== "published" && last?.hit !== "repo" && !model.hasSucceeded)
                state = model.isRunning ? "waiting" : "stopped";
            update(box, [element("b", "", name), badge(state)]);
        }
    }

    /** @returns {void} */
    #build() {
        const images = this.#model.images;
        const [places, svg] = [layOut(images), document.createElementNS(SVG, "svg")];
        const area = element("div", "images", svg);
        /** @type {Map<string, Element[]>} */
        const edges = new Map([...places.keys()].map((name) => [name, []]));
        let [width, height] = [0, 0];
        for (const [name, { x, y }] of places) {
            const needs = images.get(name)?.needs ?? [];
            for (const need of needs) {
                const [from, path] = [places.get(need) ?? { x, y }, document.createElementNS(SVG, "path")];
                const [left, top, bottom] = [from.x + BOX.width, from.y + BOX.height / 2, y + BOX.height / 2];
                path.setAttribute(
                    "d",
                    `M${left} ${top}C${(left + x) / 2} ${top} ${(left + x) / 2} ${bottom} ${x} ${bottom}m-6 -4l6 4l-6 4`,
                );
                svg.append(path);
                for (const end of [name, need]) edges.get(end)?.push(path);
            }
            const box = element("button", "image");
            Object.assign(box.style, { left: `${x}px`, top: `${y}px`, width: `${BOX.width}px`, height: `${BOX.height}px` });
            box.title = needs.length ? `${name} needs ${needs.join(", ")}` : name;
            box.onclick = () => this.#choose(name);
            box.onfocus =
                box.onblur =
                box.onmouseenter =
                box.onmouseleave =
                    () => {
                        for (const path of edges.get(name) ?? []) path.classList.toggle("near", box.matches(":hover, :focus"));
                    };
            this.#boxes.set(name, area.appendChild(box));
            [width, height] = [Math.max(width, x + BOX.width), Math.max(height, y + BOX.height)];
        }
        Object.assign(area.style, { width: `${width}px`, height: `${height}px` });
        this.#view.replaceChildren(places.size ? area : element("p", "empty", "This build's record lists no images."));
        this.#imageCount = images.size;
    }
}
