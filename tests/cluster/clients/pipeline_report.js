// SPDX-License-Identifier: BSD-3-Clause
// Shared code of the JavaScript clients of pipelines.py. See pipeline_report.py.
exports.begin = () => {
  const [port, name, size, resends] = process.argv.slice(2);
  return {port: Number(port), name, size: Number(size), resends: resends === 'resends'};
};

exports.report = (key, errors, first) =>
  console.log('pipeline', key, errors, first.replace(/\n/g, ' ').slice(0, 120));

exports.pause = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));
