// Runs in a page: Excalidraw with the drawing at `/drawing`.

import { Excalidraw } from "@excalidraw/excalidraw";
import "@excalidraw/excalidraw/index.css";
import { createElement } from "react";
import { createRoot } from "react-dom/client";

const initialData = fetch("/drawing").then((drawing) => drawing.json());
const properties = { initialData, handleKeyboardGlobally: true, excalidrawAPI: (editor) => (window.editor = editor) };
createRoot(document.getElementById("root")).render(createElement(Excalidraw, properties));
