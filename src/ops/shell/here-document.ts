/** The shell has no here-documents, so `<<EOF` is an ordinary word and deserves a warning. */

const HERE_DOCUMENT = /^[^"'#{[]*\s<<-? ?(["']?)[A-Za-z_]\w*\1(?:\s+--.*|\s*)$/;

export const warnOfHereDocument = (line: string): string | null =>
  line.includes('<<') && HERE_DOCUMENT.test(line)
    ? 'there are no here-documents: quote a value of several lines with ", or its lines run as commands'
    : null;
