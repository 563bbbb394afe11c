/** The only module that imports Ink, so that the renderer can be replaced here. */
// biome-ignore lint/performance/noBarrelFile: this file is the single entry point
export {
  Box,
  type Key,
  render,
  Text,
  Transform,
  useApp,
  useCursor,
  useInput,
  usePaste,
  useWindowSize,
} from 'ink';
