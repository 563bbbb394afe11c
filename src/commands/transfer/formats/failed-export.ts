/** Recognises the last line of an export that has failed on a stream. */
import { FAILED_EXPORT_LINE, FAILED_EXPORT_TEXT } from '../../../base/text/failed-export-line.ts';
import { fatal, type Problem } from './items.ts';

export const failedExport = (): Problem =>
  fatal('the export that wrote this input failed here, and must be repeated');

/** The reader of CSV has removed the quotes. */
export const marksFailedExport = (line: string | undefined): boolean =>
  line === FAILED_EXPORT_LINE || line === FAILED_EXPORT_TEXT;
