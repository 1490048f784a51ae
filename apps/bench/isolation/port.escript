#!/usr/bin/env escript
%% SPDX-License-Identifier: BSD-3-Clause
%%! +sbwt none +sbwtdcpu none +sbwtdio none
%% Measures the CPU time of a call to an Erlang port, whose program is cat. The flags turn busy waiting off.
-mode(compile).

main(_) ->
    Calls = 100000,
    Port = open_port({spawn_executable, os:find_executable("cat")}, [{packet, 4}, binary]),
    {os_pid, Pid} = erlang:port_info(Port, os_pid),
    Used = fun() -> cpu_microseconds(os:getpid()) + cpu_microseconds(integer_to_list(Pid)) end,
    Before = Used(),
    call(Port, binary:copy(<<"x">>, 64), Calls),
    io:format("Erlang port: ~.1f us of CPU time per call~n", [(Used() - Before) / Calls]).

call(_, _, 0) -> ok;
call(Port, Text, Left) ->
    port_command(Port, term_to_binary(Text)),
    receive {Port, {data, Answer}} -> call(Port, binary_to_term(Answer), Left - 1) end.

cpu_microseconds(Pid) ->
    {ok, Stat} = file:read_file("/proc/" ++ Pid ++ "/stat"),
    [User, System] = lists:sublist(string:lexemes(Stat, " "), 14, 2),
    (binary_to_integer(User) + binary_to_integer(System)) * 10000.
