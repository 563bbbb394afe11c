/** The shell has no here-documents, so `<<EOF` is an ordinary word and deserves a warning. */

const HERE_DOCUMENT = /^[^"'#{[]*\s<<-? ?(["']?)[A-Za-z_]\w*\1(?:\s+--.*|\s*)$/;

export const warnOfHereDocument = (line: string): string | null =>
  line.includes('<<') && HERE_DOCUMENT.test(line)
    ? 'this shell has no here-documents, so the following lines run as commands; put a value of several lines in double quotes'
    : null;
